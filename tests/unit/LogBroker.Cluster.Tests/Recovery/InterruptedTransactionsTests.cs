using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster.Tests;

/// <summary>Random logs of three producers lose random offsets (R70 in docs/internals/replication.md).</summary>
public sealed class InterruptedTransactionsTests
{
    private const int Batches = 30;

    [Fact]
    public void EveryBatchThatStaysKeepsItsOutcomeAndStoredOutcomesSaveNearlyAll()
    {
        int droppedAlthoughStored = 0;
        int rewrittenMarkers = 0;
        for (int seed = 0; seed < 5_000; seed++)
        {
            var random = new Random(seed);
            byte[][] log = [.. Enumerable.Range(0, Batches).Select(offset => RandomBatch(random, offset))];
            int covered = random.Next(2) == 0 ? Batches : random.Next(Batches);
            bool[] isLost = [.. log.Select(_ => random.Next(8) == 0)];
            InterruptedTransactions result = Survey(log, isLost, covered);

            byte[]?[] kept = [.. log.Select((batch, offset) => isLost[offset] ? null : batch)];
            foreach (LostTransaction lost in result.Lost)
            {
                for (long offset = lost.First.Value; offset < lost.Until.Value; offset++)
                {
                    kept[offset] = new RecordBatch(log[offset]).ProducerId == lost.Producer ? null : kept[offset];
                }
            }

            foreach (LostMarker marker in result.Markers)
            {
                Assert.True(isLost[marker.Offset.Value] && kept[marker.Offset.Value] is null);
                kept[marker.Offset.Value] = Marker(marker.Producer, marker.Offset.Value, marker.Commits);
            }

            for (int offset = 0; offset < Batches; offset++)
            {
                if (kept[offset] is { } batch && !TransactionMarker.Is(new RecordBatch(batch)))
                {
                    Assert.True(OutcomeAt(log, offset) == OutcomeAt(kept, offset), $"seed {seed}, offset {offset}");
                }
            }

            droppedAlthoughStored += covered == Batches ? result.Lost.Count : 0;
            rewrittenMarkers += covered == Batches ? result.Markers.Count : 0;
        }

        Assert.InRange(droppedAlthoughStored, 0, rewrittenMarkers / 10);
        Assert.InRange(rewrittenMarkers, 500, int.MaxValue);
    }

    private static InterruptedTransactions Survey(byte[][] log, bool[] isLost, int covered)
    {
        var stored = new TransactionIndex(Offset.Zero);
        stored.Apply([.. log.Take(covered).SelectMany(batch => batch)], new Offset(covered));
        var transactions = new InterruptedTransactions(stored);
        for (int offset = 0; offset < Batches; offset++)
        {
            if (isLost[offset])
            {
                transactions.OnLost(new OffsetGap(offset, offset + 1));
            }
            else
            {
                transactions.OnBatch(new RecordBatch(log[offset]));
            }
        }

        _ = transactions.End();
        return transactions;
    }

    /// <summary>True for a commit; null while the transaction is open.</summary>
    private static bool? OutcomeAt(byte[]?[] log, int offset)
    {
        ProducerId producer = new RecordBatch(log[offset]).ProducerId;
        return log.Skip(offset).OfType<byte[]>()
            .Where(batch => new RecordBatch(batch).ProducerId == producer && TransactionMarker.Is(new RecordBatch(batch)))
            .Select(marker => (bool?)TransactionMarker.Commits(new RecordBatch(marker)))
            .FirstOrDefault();
    }

    private static byte[] RandomBatch(Random random, int offset)
    {
        var producer = new ProducerId(1 + random.Next(3));
        if (random.Next(3) == 0)
        {
            return Marker(producer, offset, commits: random.Next(2) == 0);
        }

        var batch = new byte[EmptyBatch.Bytes];
        EmptyBatch.Write(batch, new Epoch(1), new Offset(offset), new Offset(offset + 1));
        BatchHeader.StampProducer(batch, producer, 0, 0);
        batch[BatchHeader.AttributesAt + 1] = (byte)BatchHeader.TransactionalBit;
        return batch;
    }

    private static byte[] Marker(ProducerId producer, long offset, bool commits)
    {
        var marker = new byte[TransactionMarker.Bytes];
        TransactionMarker.Write(marker, producer, 0, 0, commits, 0);
        BatchHeader.StampBaseOffset(marker, new Offset(offset));
        return marker;
    }
}
