using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// A replica's scheduler on real threads, which the simulator does not have. The submitters meet after each action, so no later action
/// makes up for a lost wake-up, and the test hangs.
/// </summary>
public sealed class ReplicaSchedulerTests : IDisposable
{
    private const int Rounds = 2_000;

    private readonly LoopGroup _loops;
    private readonly ReplicaScheduler _replica;
    private readonly LockedQueue<Action> _appends = new();
    private int _runningPolls;
    private int _overlaps;
    private int _actionsRun;

    public ReplicaSchedulerTests()
    {
        var failure = new RecordedFailure();
        _loops = new LoopGroup(0, failure, new InlinePolls(failure));
        _loops.StartSmallLoop();
        _replica = new ReplicaScheduler(_loops, Work);
    }

    public void Dispose() => _loops.Dispose();

    [Fact]
    public Task Polls_on_all_loops_and_inline_never_overlap_and_lose_no_work() =>
        SubmitConcurrently(AppendInline, AppendBulk, _replica.Post, _replica.PostMaintenance);

    [Fact]
    public Task Inline_polls_of_two_threads_never_overlap_and_lose_no_work() => SubmitConcurrently(AppendInline, AppendInline);

    [Fact]
    public Task Work_for_a_closed_replica_is_completed_without_its_loops()
    {
        _loops.Dispose();
        _replica.Close();
        return SubmitConcurrently(AppendInline, AppendBulk, _replica.Post);
    }

    /// <summary>An embedded broker's process outlives a failed poll, and joins the maintenance thread when the broker stops.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Maintenance_does_not_wait_for_a_poll_that_failed(bool waitsBeforeFailure)
    {
        var maintenance = new Thread(() => _replica.PollWith(() => _actionsRun++)) { IsBackground = true };
        _appends.Enqueue(() =>
        {
            if (waitsBeforeFailure)
            {
                maintenance.Start();
                SpinWait.SpinUntil(() => maintenance.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
            }

            throw new IOException("the disk has failed");
        });

        Assert.Throws<IOException>(_replica.Poll);
        if (!waitsBeforeFailure)
        {
            maintenance.Start();
        }

        maintenance.Join();
        _appends.Enqueue(() => _actionsRun++);
        _replica.Poll();
        Assert.Equal(0, _actionsRun);
    }

    [Fact]
    public void A_loop_has_no_thread_until_it_is_needed()
    {
        var failure = new RecordedFailure();
        using var loops = new LoopGroup(99, failure, new InlinePolls(failure));
        using var polled = new SemaphoreSlim(0);
        var replica = new ReplicaScheduler(loops, () => polled.Release());
        Assert.Empty(ThreadsEndingIn("-99"));

        loops.StartSmallLoop();
        replica.Schedule();
        polled.Wait(TestContext.Current.CancellationToken);
        Assert.Equal(["partitions-99"], ThreadsEndingIn("-99"));

        replica.OnBytesWaiting(long.MaxValue);
        replica.Schedule();
        polled.Wait(TestContext.Current.CancellationToken);
        Assert.Equal(["bulk-appends-99", "partitions-99"], ThreadsEndingIn("-99"));
    }

    private static string[] ThreadsEndingIn(string suffix)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The names of threads are read from /proc.");
        var names = new List<string>();
        foreach (string thread in Directory.GetDirectories("/proc/self/task"))
        {
            try
            {
                names.Add(File.ReadAllText(Path.Combine(thread, "comm")).TrimEnd());
            }
            catch (IOException)
            {
                // A thread of another test has ended.
            }
        }

        return [.. names.Where(name => name.EndsWith(suffix, StringComparison.Ordinal)).Order()];
    }

    private async Task SubmitConcurrently(params Action<Action>[] submitters)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        using var roundStart = new Barrier(submitters.Length);
        await Task.WhenAll(submitters.Select(submit =>
            Task.Factory.StartNew(() => Submit(submit), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

        Assert.Equal(0, _overlaps);
        Assert.Equal(submitters.Length * Rounds, _actionsRun);

        void Submit(Action<Action> submit)
        {
            for (int round = 0; round < Rounds; round++)
            {
                var done = new TaskCompletionSource();
                roundStart.SignalAndWait(cancellation);
                submit(() =>
                {
                    _actionsRun++;
                    done.SetResult();
                });
                done.Task.Wait(cancellation);
            }
        }
    }

    private void AppendInline(Action action)
    {
        Wakeups.Defer();
        Append(action, bytes: 1);
        Wakeups.Deliver(mayBlock: true);
    }

    private void AppendBulk(Action action) => Append(action, bytes: long.MaxValue);

    private void Append(Action action, long bytes)
    {
        _replica.OnBytesWaiting(bytes);
        _appends.Enqueue(action);
        _replica.ScheduleSubmitted();
    }

    private void Work()
    {
        if (Interlocked.Increment(ref _runningPolls) > 1)
        {
            Interlocked.Increment(ref _overlaps);
        }

        _replica.RunPosted();
        while (_appends.TryDequeue(out Action? append))
        {
            append();
        }

        Thread.SpinWait(200); // work that arrives now needs another poll
        Interlocked.Decrement(ref _runningPolls);
    }
}
