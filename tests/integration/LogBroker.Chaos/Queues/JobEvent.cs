using System.Globalization;

namespace LogBroker.Chaos;

/// <summary>What a job tells its worker to do. The name is the record's value.</summary>
internal enum JobKind
{
    Good,

    /// <summary>Runs for longer than a lock lasts.</summary>
    Slow,

    /// <summary>Fails in its first attempt.</summary>
    Flaky,

    /// <summary>Fails in every attempt.</summary>
    Poison,

    /// <summary>Is rejected.</summary>
    Invalid,
}

/// <summary>The position of a job in its topic.</summary>
internal readonly record struct JobId(int Partition, long Offset)
{
    public override string ToString() => $"job {Partition}/{Offset}";
}

/// <summary>A record of the topic. Scheduled jobs have no key, because they lose their place in its order.</summary>
internal sealed record Job(JobId Id, string? Key, JobKind Kind);

internal enum JobStep
{
    Started,

    /// <summary>The worker has done the job, and is about to accept it.</summary>
    Succeeded,

    /// <summary>The broker has acknowledged the accept.</summary>
    Acknowledged,
}

/// <summary>One line of a worker's output. The time is that of the machine's monotonic clock, which all processes share.</summary>
internal sealed record JobEvent(long TimeNs, JobStep Step, JobId Job, int Attempt, bool IsJava = false)
{
    /// <summary>Returns null for other output, and for a line that a kill has truncated.</summary>
    public static JobEvent? Parse(string line, bool isJava)
    {
        static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
        return line.Split(' ') is ["job", var time, var step, var partition, var offset, var attempt, "."]
            ? new(Number(time), Enum.Parse<JobStep>(step), new((int)Number(partition), Number(offset)), (int)Number(attempt), isJava)
            : null;
    }

    public override string ToString() => $"job {TimeNs} {Step} {Job.Partition} {Job.Offset} {Attempt} .";
}
