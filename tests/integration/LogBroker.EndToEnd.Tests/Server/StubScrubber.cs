using LogBroker.Hosting;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>A scrubber that reports the status and the pass that a test sets.</summary>
internal sealed class StubScrubber : IScrubber
{
    private readonly TaskCompletionSource _polled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ScrubStatus Status { get; set; } = new(7 * TimeSpan.MillisecondsPerDay, TimeSpan.MillisecondsPerDay, []);

    /// <summary>The pass as polls find it; null as after a restart.</summary>
    public ScrubPass? Pass { get; set; } =
        new(Guid.Empty, null) { TotalBytes = 2048, CheckedBytes = 2048, CheckedReplicas = 2, IsDone = true };

    /// <summary>The error for a new pass, or null.</summary>
    public BrokerError? Refusal { get; set; }

    /// <summary>Completes at the first poll.</summary>
    public Task Polled => _polled.Task;

    public Result<ScrubPass> StartPass(string? topic)
    {
        if (Refusal is not null)
        {
            return Refusal;
        }

        return new ScrubPass(Guid.Empty, topic) { TotalBytes = 2048 };
    }

    public ScrubPass? FindPass(Guid id)
    {
        _polled.TrySetResult();
        return Pass;
    }
}
