using LogBroker.Protocol;

namespace LogBroker.Hosting;

/// <summary>
/// Scrubs a leader's replica before a change that only removes replicas, which may have the last intact copy of a batch (R38 in
/// docs/internals/replication.md).
/// </summary>
public sealed class ScrubBeforeRemoval(ScrubParts parts, ScrubDriver driver) : IReplicaPlugin
{
    private const int RetryMs = 10_000;

    public void Attach(PartitionReplica replica) => replica.Hooks.Add(new Hook(parts, driver, replica));

    /// <summary>Reads until the end of the log, or until damage holds the change up.</summary>
    private sealed class Attempt(LocalNode self, PartitionReplica replica, ReplicaScrub scrub) : IScrubJob
    {
        /// <summary>Written last, so the partition's loop may read the other properties once it is true.</summary>
        public bool IsDone { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

        public bool HasPassed => scrub is { IsDone: true, NeedsOtherReplicas: false };

        /// <summary>Where the next attempt begins.</summary>
        public Offset Passed { get; private set; } = scrub.Next;

        /// <summary>Monotonic time.</summary>
        public long EndedMs { get; private set; }

        public Task<ReplicaScrub?> Next()
        {
            bool goesOn = !scrub.NeedsOtherReplicas && !replica.IsStopped && scrub.TryContinue();
            Passed = goesOn ? scrub.Next : Passed;
            EndedMs = self.MonotonicMs;
            IsDone = !goesOn;
            return Task.FromResult(goesOn ? scrub : null);
        }
    }

    private sealed class Hook(ScrubParts parts, ScrubDriver driver, PartitionReplica replica) : IReplicaHook
    {
        private long _reassignmentId;
        private Attempt? _attempt;

        public bool MayRemoveReplicas(long reassignmentId)
        {
            Attempt? last = reassignmentId == _reassignmentId ? _attempt : null;
            if (last is null || (last is { IsDone: true, HasPassed: false } && parts.Self.MonotonicMs - last.EndedMs >= RetryMs))
            {
                _reassignmentId = reassignmentId;
                _attempt = new Attempt(parts.Self, replica, new ReplicaScrub(parts, replica.Id, last?.Passed ?? Offset.Zero));
                driver.Add(_attempt);
            }

            return _attempt is { IsDone: true, HasPassed: true };
        }
    }
}
