using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Scrubs a leader's replica before a change that only removes replicas, which may have the last intact copy of a batch (R38 in
/// docs/internals/replication.md).
/// </summary>
internal sealed class ScrubBeforeRemoval(ScrubParts parts) : IReplicaPlugin
{
    private const int RetryMs = 10_000;

    public void Attach(PartitionReplica replica) => replica.Hooks.Add(new Hook(parts, replica));

    /// <summary>The scrub for one reassignment, which keeps its progress while damage holds it up.</summary>
    private sealed class Progress(long reassignmentId)
    {
        public long ReassignmentId => reassignmentId;

        public Offset Next { get; set; }

        /// <summary>Monotonic time. Writing it hands the progress back to the partition's loop.</summary>
        public long DueMs { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public bool IsDone { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
    }

    private sealed class Hook(ScrubParts parts, PartitionReplica replica) : IReplicaHook
    {
        private Progress? _progress;

        public bool MayRemoveReplicas(long reassignmentId)
        {
            Progress progress = _progress = _progress?.ReassignmentId == reassignmentId ? _progress : new Progress(reassignmentId);
            if (!progress.IsDone && replica.Self.MonotonicMs >= progress.DueMs)
            {
                progress.DueMs = long.MaxValue;
                parts.Threads.Start(() => Run(progress));
            }

            return progress.IsDone;
        }

        private async Task Run(Progress progress)
        {
            var scrub = new ReplicaScrub(parts, replica, progress.Next, replica.Log.Bounds.Flushed);
            try
            {
                while (scrub is { IsDone: false, NeedsOtherReplicas: false })
                {
                    progress.Next = scrub.Next;
                    _ = await scrub.Step(SegmentCheck.StepBytesMax);
                }

                progress.IsDone = scrub is { IsInterrupted: false, NeedsOtherReplicas: false };
            }
            catch (DiskBusyException)
            {
                // Descriptors may be free again at the retry.
            }

            progress.DueMs = replica.Self.MonotonicMs + RetryMs;
        }
    }
}
