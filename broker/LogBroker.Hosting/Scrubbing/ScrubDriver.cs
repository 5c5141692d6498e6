using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>A reason to scrub. Only the <see cref="ScrubDriver"/> calls it, one call at a time.</summary>
internal interface IScrubJob
{
    /// <summary>True once the driver may forget it.</summary>
    bool IsDone => false;

    /// <summary>False while <see cref="Next"/> has nothing to do. Cheap.</summary>
    bool IsDue => true;

    int StepBytes => SegmentCheck.StepBytesMax;

    /// <summary>The scrub that is to take a step now, or null.</summary>
    Task<ReplicaScrub?> Next();

    void OnStep(ReplicaScrub scrub, long bytes)
    {
    }
}

/// <summary>Runs all scrubbing of a node: each job takes a step in turn (R69 in docs/internals/replication.md). Thread-safe.</summary>
public sealed class ScrubDriver(LocalNode self, IBrokerThreads threads)
{
    /// <summary>The pause when the process is out of descriptors.</summary>
    private const int PauseMs = 1_000;

    private readonly Lock _gate = new();
    private volatile IScrubJob[] _jobs = [];
    private long _nextRunMs;

    internal void Add(IScrubJob job)
    {
        lock (_gate)
        {
            _jobs = [.. _jobs, job];
        }
    }

    public void Tick()
    {
        if (self.MonotonicMs >= Volatile.Read(ref _nextRunMs) && Array.Exists(_jobs, static job => job.IsDue))
        {
            Volatile.Write(ref _nextRunMs, long.MaxValue);
            threads.Start(Run);
        }
    }

    private async Task Run()
    {
        long pauseMs = 0;
        try
        {
            while (await StepEach())
            {
            }
        }
        catch (DiskBusyException)
        {
            pauseMs = PauseMs;
        }
        finally
        {
            Volatile.Write(ref _nextRunMs, self.MonotonicMs + pauseMs);
        }
    }

    /// <summary>Returns false if no job had a step to take.</summary>
    private async Task<bool> StepEach()
    {
        bool hasStepped = false;
        foreach (IScrubJob job in _jobs)
        {
            if (job.IsDue && await job.Next() is { } scrub)
            {
                job.OnStep(scrub, await scrub.Step(job.StepBytes));
                hasStepped = true;
            }
            else if (job.IsDone)
            {
                lock (_gate)
                {
                    _jobs = Array.FindAll(_jobs, other => other != job);
                }
            }
        }

        return hasStepped;
    }
}
