using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.TestKit;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// A broker on a simulated machine. By default it has no threads: every call runs all pending work, so runs are deterministic.
/// </summary>
internal sealed class TestBroker : IAsyncDisposable
{
    private readonly bool _isThreaded;
    private int _ids;

    private TestBroker(bool isThreaded)
    {
        _isThreaded = isThreaded;
        Disk = new SimDisk(Machine);
        State = new SimStateStore(Machine);
    }

    public SimMachine Machine { get; } = new();

    public SimDisk Disk { get; }

    public SimStateStore State { get; }

    /// <summary>Survives restarts and crashes, like the flushed part of a real node's store.</summary>
    public MemoryTableStore Tables { get; } = new();

    /// <summary>Wraps the table store that the broker gets. Takes effect at the next start.</summary>
    public Func<MemoryTableStore, ITableStore>? TablesAs { get; set; }

    public JumpingTime Time { get; } = new();

    public RecordedFailure Fatal { get; private set; } = new();

    /// <summary>Small segments: the simulated disk keeps preallocated files in memory.</summary>
    public BrokerSettings Settings { get; set; } = new()
    {
        DataDirectory = "/data",
        DiskHeadroomBytes = 0,
        ScrubPeriodMs = 0, // its steps would continue on other threads
        MetadataSegmentBytes = Limits.SegmentBytesMin,
        Defaults = new DefaultValues { Topic = new TopicConfig { SegmentBytesMax = Limits.SegmentBytesMin } },
    };

    public ILoggerFactory Loggers { get; set; } = NullLoggerFactory.Instance;

    public Broker Broker { get; private set; } = null!;

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public static TestBroker New(bool isThreaded = false) => new(isThreaded);

    public static async Task<TestBroker> Open(bool isThreaded = false, Func<BrokerSettings, BrokerSettings>? with = null)
    {
        TestBroker broker = New(isThreaded);
        broker.Settings = with?.Invoke(broker.Settings) ?? broker.Settings;
        await broker.Open();
        return broker;
    }

    public async Task Open()
    {
        Result<Broker> opened = await TryOpen();
        Assert.True(opened.IsOk, opened.Error?.ToString());
        Broker = opened.Value;
    }

    public async Task<Result<Broker>> TryOpen()
    {
        Fatal = new RecordedFailure();
        BrokerSettings settings = Settings with { NewId = NextId };
        var around = new BrokerDependencies(settings, Disk, State, Time, Loggers, Fatal) { Tables = TablesAs?.Invoke(Tables) ?? Tables };
        return await BrokerStart.Open(around, !_isThreaded, null, CancellationToken.None);
    }

    /// <summary>Stops cleanly and opens again.</summary>
    public async Task Restart()
    {
        await Broker.StopAsync(CancellationToken.None);
        await Open();
    }

    /// <summary>Loses power and opens again.</summary>
    public async Task Crash(LossMode mode, int seed = 1)
    {
        Machine.Restart(mode, new Random(seed));
        await Open();
    }

    /// <summary>Runs all pending work.</summary>
    public void Pump()
    {
        var threads = (PumpedThreads)Broker.Threads;
        while (threads.Step())
        {
        }
    }

    public async Task<TopicDescription> Create(string topic, int partitions = 1, params (string Key, string Value)[] config)
    {
        Result<TopicDescription> created = await TryCreate(topic, partitions, config);
        Assert.True(created.IsOk, created.Error?.ToString());
        return created.Value;
    }

    public async Task<Result<TopicDescription>> TryCreate(string topic, int partitions = 1, params (string Key, string Value)[] config) =>
        await Broker.CreateTopic(
            new CreateTopicCommand(topic, partitions, 0, config.ToDictionary(c => c.Key, c => c.Value), "", false), CancellationToken.None);

    /// <summary>Submits a batch. Its result is available after <see cref="Pump"/>.</summary>
    public Outcome Send(
        string topic,
        int partition,
        byte[] batch,
        RequiredAcks acks = RequiredAcks.Quorum,
        Outcomes? stream = null,
        int timeoutMs = 30_000,
        long? expects = null,
        long? expectsVersion = null)
    {
        stream ??= new Outcomes();
        Outcome outcome = stream.Next();
        var command = new ProduceCommand(new TopicPartition(topic, partition), outcome.Id, acks, timeoutMs, Epoch.None)
        {
            ExpectedOffset = expects,
            ExpectedKeyVersion = expectsVersion,
        };
        _ = Broker.Produce(command, BatchBuffer.CopyOf(new ReadOnlySequence<byte>(batch)), stream);
        return outcome;
    }

    /// <summary>Submits a batch and waits for its result.</summary>
    public async Task<ProduceOutcome> Produce(
        string topic, int partition, byte[] batch, RequiredAcks acks = RequiredAcks.Quorum, Outcomes? stream = null)
    {
        Outcome outcome = Send(topic, partition, batch, acks, stream);
        if (!_isThreaded)
        {
            Pump();
        }

        return await outcome.Value.WaitAsync(TimeSpan.FromSeconds(30));
    }

    public async Task<Offset> ProduceOk(string topic, int partition, byte[] batch, RequiredAcks acks = RequiredAcks.Quorum)
    {
        ProduceOutcome outcome = await Produce(topic, partition, batch, acks);
        Assert.Null(outcome.Error);
        return outcome.BaseOffset;
    }

    /// <summary>All records of a partition that consumers may see: offset and value.</summary>
    public async Task<List<(long Offset, byte[] Value)>> ReadAll(string topic, int partition = 0, long from = -1)
    {
        var records = new List<(long, byte[])>();
        Offset at = from >= 0 ? new Offset(from) : Partition(topic, partition).LogStart;
        while (true)
        {
            using FetchedSlices response = await FetchOk(topic, partition, at);
            FetchedItem item = response.Items[0];
            Assert.Null(item.Error);
            if (item.Slice.Length == 0)
            {
                return records;
            }

            foreach ((long offset, byte[] value) in Records(item.Slice))
            {
                if (offset >= at.Value)
                {
                    records.Add((offset, value));
                }
            }

            at = item.Slice.NextOffset;
        }
    }

    public async Task<FetchedSlices> FetchOk(
        string topic, int partition, Offset at, int bytesMax = 1 << 20, int waitMs = 0, int bytesMin = 1)
    {
        var item = new FetchItem(new TopicPartition(topic, partition), at, bytesMax, Epoch.None);
        var command = new FetchCommand([item], bytesMin, bytesMax, waitMs);
        Result<FetchedSlices> response = await Broker.Fetch(command, CancellationToken.None);
        Assert.True(response.IsOk, response.Error?.ToString());
        return response.Value;
    }

    public async Task<Result<Offset>> DeleteRecords(string topic, long before, bool validateOnly = false) =>
        await Broker.DeleteRecords(new TopicPartition(topic, 0), new Offset(before), validateOnly, CancellationToken.None);

    public async Task<Result<TopicId>> DeleteTopic(string topic, TopicId? id = null, bool validateOnly = false) =>
        await Broker.DeleteTopic(topic, id, validateOnly, CancellationToken.None);

    public async Task<Result<TopicDescription>> AddPartitions(string topic, int partitions, bool validateOnly = false) =>
        await Broker.AddPartitions(new AddPartitionsCommand(topic, partitions, validateOnly), CancellationToken.None);

    /// <summary>A segment file of a topic.</summary>
    public string LogFile(string topic, string end = ".log") => Disk.AllFiles.First(
        f => f.Contains($"/{topic}~", StringComparison.Ordinal) && f.EndsWith(end, StringComparison.Ordinal));

    public PartitionDescription Partition(string topic, int partition = 0) => Broker.DescribeTopic(topic).Value.Partitions[partition];

    /// <summary>Stops the broker. One that has failed would never drain, so its failure is reported instead.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isThreaded && Fatal.Cause is not null)
        {
            Assert.Fail($"the broker died: {Fatal.Cause}");
        }

        if (Broker is not null && !Machine.IsDown)
        {
            await Broker.StopAsync(CancellationToken.None);
        }
    }

    public static IEnumerable<(long Offset, byte[] Value)> Records(LogSlice slice)
    {
        var bytes = new byte[slice.Length];
        slice.CopyTo(0, bytes);
        ReadOnlyMemory<byte> rest = bytes;
        while (!rest.IsEmpty)
        {
            Assert.Null(RecordReader.TryOpen(rest, Limits.BatchBytesMax, out RecordReader reader));
            while (reader.MoveNext())
            {
                yield return (reader.Current.Offset.Value, reader.Current.Value!.Value.ToArray());
            }

            rest = rest[reader.TotalBytes..];
        }
    }

    /// <summary>The last eight bytes differ too, because the broker takes its random numbers from them.</summary>
    private Guid NextId()
    {
        int id = Interlocked.Increment(ref _ids);
        return new Guid(id, 0, 0, BitConverter.GetBytes((long)id));
    }
}

/// <summary>The pending result of one produced batch.</summary>
internal sealed class Outcome(ulong id)
{
    private readonly TaskCompletionSource<ProduceOutcome> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ulong Id => id;

    public Task<ProduceOutcome> Value => _done.Task;

    public bool IsDone => _done.Task.IsCompleted;

    /// <summary>The result. The batch must have completed.</summary>
    public ProduceOutcome Response
    {
        get
        {
            Assert.True(IsDone, "the batch was not answered");
            return _done.Task.Result;
        }
    }

    public void Set(in ProduceOutcome outcome) => _done.SetResult(outcome);
}

/// <summary>A produce stream: the callback of its batches, which records the order of their results.</summary>
internal sealed class Outcomes : IProduceCallback
{
    private readonly List<Outcome> _all = [];

    public List<ulong> Order { get; } = [];

    public Outcome Next()
    {
        lock (_all)
        {
            _all.Add(new Outcome((ulong)_all.Count));
            return _all[^1];
        }
    }

    public void Completed(ulong correlationId, in ProduceOutcome outcome)
    {
        Outcome completed;
        lock (_all)
        {
            completed = _all[(int)correlationId];
            Order.Add(correlationId);
        }

        completed.Set(outcome);
    }
}

/// <summary>Batches of an idempotent producer.</summary>
internal static class ProducerBatches
{
    public static byte[] Of(long id, short epoch, int sequence, int records = 1, int fill = 0)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        for (int i = 0; i < records; i++)
        {
            Assert.True(builder.TryAppend(1_000, OptionalBytes.Null, BitConverter.GetBytes(sequence + i + fill)));
        }

        return builder.Finish(new ProducerId(id), epoch, sequence).ToArray();
    }
}
