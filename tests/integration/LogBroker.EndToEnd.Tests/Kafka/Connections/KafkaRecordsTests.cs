using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Kafka;
using LogBroker.Storage;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Records pass from the socket to the log and back unchanged, and the broker does not copy them.</summary>
public sealed class KafkaRecordsTests
{
    private static readonly int[] Sizes = [0, 1, 4095, 4096, 4097, 16 * 1024, (16 * 1024) + 1, 1024 * 1024, (1024 * 1024) + 1, 3_000_000];

    [Fact]
    public async Task Request_buffers_stay_intact_until_the_last_batch_is_released()
    {
        var kept = new ConcurrentQueue<BatchBuffer>();
        var handler = new TestProduceHandler((request, call) =>
        {
            call.AllowNext(batches: 1);
            foreach (ProduceRequest.PartitionProduceData partition in request.TopicData[0].PartitionData)
            {
                kept.Enqueue(call.BatchOf(partition.Records));
            }

            return Task.FromResult<IKafkaMessage?>(new ProduceResponse());
        });
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using KafkaConnection client = await server.ConnectAsync();
        var sent = new List<byte[]>();
        for (int seed = 0; seed < 30; seed++)
        {
            byte[][] records = [.. Sizes.Take(1 + (seed % Sizes.Length)).Select(size => Bytes(size, seed))];
            sent.AddRange(records);
            await client.SendAsync(RequestOf(records), version: 3);
        }

        for (int i = 0; i < 30; i++)
        {
            await client.ReceiveAsync<ProduceResponse>();
        }

        Assert.Equal(sent.Count, kept.Count);
        foreach (byte[] records in sent)
        {
            Assert.True(kept.TryDequeue(out BatchBuffer batch));
            Assert.True(records.AsSpan().SequenceEqual(batch.Span), $"{records.Length} bytes changed");
            batch.Return();
        }
    }

    [Fact]
    public async Task A_response_has_the_log_bytes_at_the_correct_positions()
    {
        var handler = new TestFetchHandler((request, call) => ResponseOf([.. Sizes.Select(size => Slice(call, size, request.MaxWaitMs))]));
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using KafkaConnection client = await server.ConnectAsync();
        for (int seed = 0; seed < 5; seed++)
        {
            FetchResponse response = await client.RequestAsync<FetchResponse>(new FetchRequest { MaxWaitMs = seed }, version: 11);
            FetchResponse.PartitionData[] partitions = response.Responses[0].Partitions;
            Assert.Equal(Sizes, partitions.Select(p => p.Records.Length));
            Assert.All(partitions, p => Assert.True(Bytes(p.Records.Length, seed).AsSpan().SequenceEqual(p.Records.Bytes.ToArray())));
        }
    }

    [Fact]
    public async Task A_large_log_slice_is_sent_from_its_file_to_the_socket()
    {
        byte[] bytes = Bytes(8_000_000, seed: 1);
        string path = Path.Combine(Path.GetTempPath(), Guid.NewGuid().ToString("N"));
        await File.WriteAllBytesAsync(path, bytes);
        using IDiskFile file = new OsDisk().Open(path, DiskAccess.ReadOnly);
        File.Delete(path);
        using var slice = new FileSlice(file);
        var handler = new TestFetchHandler((_, _) => ResponseOf([new KafkaRecords(slice, slice.Length), new KafkaRecords(slice, 100_000)]));
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using KafkaConnection client = await server.ConnectAsync();
        FetchResponse response = await client.RequestAsync<FetchResponse>(new FetchRequest(), version: 11);
        FetchResponse.PartitionData[] partitions = response.Responses[0].Partitions;
        Assert.True(bytes.AsSpan().SequenceEqual(partitions[0].Records.Bytes.ToArray()));
        Assert.True(bytes.AsSpan(0, 100_000).SequenceEqual(partitions[1].Records.Bytes.ToArray()));
        Assert.InRange(slice.Sent, 1, slice.Length + 100_000);
    }

    [Fact]
    public async Task A_disk_that_cannot_be_read_closes_the_connection_and_nothing_else()
    {
        var handler = new TestFetchHandler((_, call) => ResponseOf([Slice(call, 2_000_000, seed: 0, isDamaged: true)]));
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(handler);
        await using KafkaConnection client = await server.ConnectAsync();
        await client.SendAsync(new FetchRequest(), version: 11);
        await Assert.ThrowsAsync<EndOfStreamException>(() => client.ReceiveAsync<FetchResponse>());
        Assert.Contains("Fetch version 11 failed", Assert.Single(server.Lines));
        await server.AssertRespondsAsync();
    }

    private static byte[] Bytes(int length, int seed)
    {
        var bytes = new byte[length];
        new Random(seed + length).NextBytes(bytes);
        return bytes;
    }

    private static ProduceRequest RequestOf(byte[][] records) => new()
    {
        TopicData =
        [
            new ProduceRequest.TopicProduceData
            {
                Name = "t",
                PartitionData =
                [
                    .. records.Select(bytes => new ProduceRequest.PartitionProduceData
                    {
                        Records = new KafkaRecords(new ReadOnlySequence<byte>(bytes)),
                    }),
                ],
            },
        ],
    };

    private static FetchResponse ResponseOf(KafkaRecords[] records) => new()
    {
        Responses =
        [
            new FetchResponse.FetchableTopicResponse
            {
                Topic = "t",
                Partitions = [.. records.Select((slice, i) => new FetchResponse.PartitionData { PartitionIndex = i, Records = slice })],
            },
        ],
    };

    private static KafkaRecords Slice(KafkaCall call, int length, int seed, bool isDamaged = false)
    {
        var slice = new MemorySlice(Bytes(length, seed), isDamaged);
        call.DisposeAtEnd(slice);
        return new KafkaRecords(slice, length);
    }

    private sealed class MemorySlice(byte[] bytes, bool isDamaged) : LogSlice
    {
        private bool _isDisposed;

        public override int Length => bytes.Length;

        public override Offset BaseOffset => Offset.Zero;

        public override Offset NextOffset => Offset.Zero;

        public override void CopyTo(int start, Span<byte> destination)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (isDamaged && start > 0)
            {
                throw new IOException("a bad sector of the test");
            }

            bytes.AsSpan(start, destination.Length).CopyTo(destination);
        }

        public override void Dispose() => _isDisposed = true;
    }

    private sealed class FileSlice(IDiskFile file) : LogSlice
    {
        public override int Length => (int)file.Length;

        public override Offset BaseOffset => Offset.Zero;

        public override Offset NextOffset => Offset.Zero;

        /// <summary>Bytes that went out without a copy.</summary>
        public int Sent { get; private set; }

        public override void CopyTo(int start, Span<byte> destination) => Assert.Equal(destination.Length, file.Read(start, destination));

        public override int Send(SafeHandle socket, int start, int bytes)
        {
            int sent = file.Send(socket, start, bytes);
            Sent += sent;
            return sent;
        }

        public override void Dispose()
        {
        }
    }
}
