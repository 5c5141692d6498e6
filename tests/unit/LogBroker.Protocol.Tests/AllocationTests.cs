using System.Buffers;
using Google.Protobuf;
using LogBroker.Protocol.V1;

namespace LogBroker.Protocol.Tests;

/// <summary>The batch and message codecs allocate nothing per record.</summary>
/// <remarks>Runs alone, because garbage collections caused by parallel tests add to a thread's count of allocated bytes.</remarks>
[CollectionDefinition(nameof(AllocationTests), DisableParallelization = true)]
[Collection(nameof(AllocationTests))]
public sealed class AllocationTests
{
    [Fact]
    public void Building_and_reading_allocate_nothing_per_record()
    {
        using var builder = new BatchBuilder(Limits.BatchBytesDefault);
        var value = new byte[20];
        long Round(int count)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            builder.Reset();
            for (int i = 0; i < count; i++)
            {
                builder.TryAppend(i, "key"u8, value);
            }

            ReadOnlyMemory<byte> bytes = builder.Finish();
            RecordReader.TryOpen(bytes, InflationBounds.BytesMax, out RecordReader reader);
            long sum = 0;
            while (reader.MoveNext())
            {
                sum += reader.Current.Value!.Value.Length + reader.Current.Headers.Count;
            }

            Assert.Equal(count * 20L, sum);
            Assert.Null(BatchValidator.Check(bytes.Span, Batches.Rules, out _));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        Round(20_000);
        long more = Round(20_000) - Round(10_000);

        // The runtime counts in blocks of 8 KiB when a collection falls in between.
        Assert.InRange(more, -20_000, 20_000);
    }

    [Fact]
    public void Parsing_allocates_nothing()
    {
        var batch = new ProduceBatch { CorrelationId = 5, Topic = "orders", Partition = 3, Records = ByteString.CopyFrom(new byte[1000]) };
        var request = new ReadOnlySequence<byte>(new ProduceRequest { Batch = batch }.ToByteArray());
        var partition = new FetchedPartition { Topic = "orders", HighWatermark = 9, Batches = ByteString.CopyFrom(new byte[1000]) };
        var response = new ReadOnlySequence<byte>(new FetchResponse { Partitions = { partition, partition } }.ToByteArray());
        var names = new NameCache(10);
        long Round()
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (int i = 0; i < 5_000; i++)
            {
                bool isRead = ProduceCodec.TryParse(request, out ProduceRequestView view);
                FetchResponseReader reader = FetchCodec.Read(response);
                int bytes = 0;
                while (reader.MoveNext())
                {
                    bytes += (int)reader.Current.Batches.Length;
                }

                if (!isRead || bytes != 2000 || names.Get(view.Topic) != "orders")
                {
                    return -1;
                }
            }

            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        Round();

        // The runtime counts in blocks of 8 KiB when a collection falls in between.
        Assert.InRange(Round(), 0, 20_000);
    }
}
