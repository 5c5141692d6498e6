using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Cluster;

/// <summary>
/// Holds back the last step of a change until a new leader has answered its producers (R42). They have waited for its election and are on
/// their way to it. Without an answer between, they would wait for the next election too. Owned by the partition's loop.
/// </summary>
internal sealed class ProducersFirst(ReplicaContext replica)
{
    /// <summary>For so long producers are expected. They may have to connect and sign in.</summary>
    internal const int WaitMsMax = 500;

    /// <summary>A record this young tells of producers. The log knows the time of its last append to a second.</summary>
    internal const int LatelyMs = 5_000;

    private (Epoch Epoch, long UntilMs) _wait;

    /// <summary>True while the step is held back. A leader with two lists gets every tick, so the end of the wait is seen.</summary>
    public bool Holds(long nowMs)
    {
        RaftCore core = replica.Core;
        if (_wait.Epoch != core.Epoch)
        {
            bool areExpected = replica.View.ServesSince == core.Epoch && WasWrittenLately();
            _wait = (core.Epoch, areExpected ? nowMs + WaitMsMax : nowMs);
        }

        return nowMs < _wait.UntilMs && core.HighWatermark <= core.Table.LastStart;
    }

    private bool WasWrittenLately() =>
        replica.Core.End > Offset.Zero && replica.Env.WallClockMs - replica.Log.AppendedMsOf(replica.Core.End - 1, 0) < LatelyMs;
}
