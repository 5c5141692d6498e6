using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Replication;

/// <summary>
/// Delays the last step of a reassignment until a new leader has acknowledged a produced batch (R42). Producers have just waited for its
/// election; without an acknowledgement in between, they would wait for the next election too. Used only from the partition's loop.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
internal sealed class ProducersFirst(ReplicaContext replica)
{
    /// <summary>How long to wait for producers, which may have to connect and authenticate.</summary>
    internal const int WaitMsMax = 500;

    /// <summary>A record this recent indicates active producers. The log knows its last append time to within a second.</summary>
    internal const int RecentMs = 5_000;

    private (Epoch Epoch, long UntilMs) _wait;

    /// <summary>True while the step is delayed. A leader in a joint configuration gets every tick, so it notices the timeout.</summary>
    public bool MustWait(long nowMs)
    {
        RaftCore core = replica.Core;
        if (_wait.Epoch != core.Epoch)
        {
            bool areProducersExpected = replica.View.ServesSince == core.Epoch && WasWrittenRecently();
            _wait = (core.Epoch, areProducersExpected ? nowMs + WaitMsMax : nowMs);
        }

        return nowMs < _wait.UntilMs && core.HighWatermark <= core.Epochs.LastStart;
    }

    private bool WasWrittenRecently() =>
        replica.Core.End > Offset.Zero && replica.Self.WallClockMs - replica.Log.AppendedMsOf(replica.Core.End - 1, 0) < RecentMs;
}
