using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Reads for followers that are far behind. A failed read needs real threads, because only they have the threads for cold reads.
/// </summary>
public sealed class CatchUpTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    /// <summary>
    /// Regression: a leader was deposed, truncated and elected again while it read entries for a follower. It sent the stale entries in the
    /// new epoch, because the follower's position had not changed.
    /// </summary>
    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Entries_read_in_an_earlier_leadership_are_not_sent_in_a_later_one(int epochsAgo, bool isSent)
    {
        using var cluster = SimThreeNodes.Start();
        cluster.Create("orders", 1);
        Assert.Null(cluster.Produce(Orders, TestBatches.Of(5)).Error);
        int leader = cluster.WaitForLeader(Orders);
        PartitionReplica replica = cluster.ReplicaOf(leader, Orders);
        RaftCore core = replica.Core;
        var slice = new WatchedSlice();
        cluster.Until(() => core.Peers.Any(p => p.WantsEntries && p.Position == core.AppendedPosition));
        cluster.Run(leader, _ => replica.Post(() =>
        {
            Progress peer = core.Peers.First(p => p.WantsEntries && p.Position == core.AppendedPosition);
            var coldRead = new ReplicaOutbox.ColdRead(peer.Node, peer.Position, new Epoch(core.Epoch.Value - epochsAgo));
            replica.Outbox.CompleteColdRead(coldRead, (Result<LogSlice>)(LogSlice)slice);
        }));
        cluster.Until(() => slice.IsDisposed);
        Assert.Equal(isSent, slice.IsRead);
    }

    /// <summary>Regression: a read that failed for a reason other than corruption never completed, so no follower could catch up.</summary>
    [Fact]
    public async Task A_follower_catches_up_though_a_read_for_it_failed()
    {
        var loggers = new RecordingLoggers();
        await using ThreeNodes cluster = await ThreeNodes.Start(loggers);
        await cluster.Create("orders", 1);
        Assert.Null((await cluster.Produce(Orders, TestBatches.Of(5))).Error);
        int leader = await cluster.WaitForLeader(Orders);
        int away = (leader + 1) % 3;
        await cluster.Kill(away);
        for (int i = 0; i < 30; i++)
        {
            Assert.Null((await cluster.Produce(Orders, TestBatches.Of(2_000))).Error);
        }

        int failures = 0;
        cluster.DiskOf(leader).Fault = (operation, path) =>
        {
            bool isCatchUp = operation == "pread" && Thread.CurrentThread.Name?.StartsWith("cold-reads", StringComparison.Ordinal) == true;
            return isCatchUp && Interlocked.Increment(ref failures) == 1
                ? new DiskBusyException("pread", path, 24, "too many open files")
                : null;
        };
        await cluster.Open(away);
        await cluster.Until(() => cluster.Brokers[away]!.Hosted.Find(Orders, out HostedPartition hosted) is null
            && hosted.Replica!.Log.Bounds.HighWatermark == new Offset(60_005));
        cluster.DiskOf(leader).Fault = null;
        Assert.True(failures > 1, $"{failures} reads on the threads for cold ones");
        Assert.Contains(loggers.Lines, l => l.Contains("which is far behind", StringComparison.Ordinal));
    }

    /// <summary>Log entries that record whether they were sent.</summary>
    private sealed class WatchedSlice : LogSlice
    {
        public bool IsRead { get; private set; }

        public bool IsDisposed { get; private set; }

        public override int Length => 100;

        public override Offset BaseOffset => Offset.Zero;

        public override Offset NextOffset => new(1);

        public override void CopyTo(int start, Span<byte> destination)
        {
            IsRead = true;
            destination.Clear();
        }

        public override void Dispose() => IsDisposed = true;
    }
}
