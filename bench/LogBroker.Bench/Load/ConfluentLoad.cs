using System.Diagnostics;
using Confluent.Kafka;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Load;

/// <summary>
/// The loads of <see cref="IngestLoad"/> and <see cref="CatchUpLoad"/> with one producer or consumer of Confluent.Kafka: the same values,
/// batches and measured part.
/// </summary>
/// <param name="target">Its servers are listeners for Kafka's clients.</param>
/// <param name="authorityFile">The CA of the brokers' certificates; null connects in plaintext.</param>
internal sealed class ConfluentLoad(LoadTarget target, string? authorityFile)
{
    public const string ClientName = "confluent";

    private const int BurstRecords = 64;

    private readonly Scenario _scenario = target.Scenario;

    /// <exception cref="BenchException">The scenario cannot be run, or the client failed.</exception>
    public ClientResult Run(CancellationToken cancellationToken)
    {
        target.Check();
        try
        {
            return _scenario switch
            {
                { Kind: LoadKind.Ingest, Producers: 1 } => Produce(cancellationToken),
                { Kind: LoadKind.CatchUp, Consumers: 1 } => CatchUp(cancellationToken),
                _ => throw new BenchException($"{_scenario.Name}: Confluent.Kafka runs only one producer at full speed, or one consumer"),
            };
        }
        catch (KafkaException e)
        {
            throw new BenchException($"{_scenario.Name}: {e.Message}", e);
        }
    }

    private ClientConfig Connection() => new()
    {
        BootstrapServers = target.Servers,
        SecurityProtocol = authorityFile is null ? SecurityProtocol.Plaintext : SecurityProtocol.Ssl,
        SslCaLocation = authorityFile,
    };

    private ClientResult Produce(CancellationToken cancellationToken)
    {
        var config = new ProducerConfig(Connection())
        {
            EnableIdempotence = true,
            BatchSize = _scenario.BatchBytesMax,
            LingerMs = _scenario.Linger.TotalMilliseconds,
            DeliveryReportFields = "none",
        };
        using var inFlight = new BurstsInFlight(Math.Max(1, _scenario.InFlightBytesMax / _scenario.ValueBytes / BurstRecords));
        using IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(config).Build();
        Action<DeliveryReport<Null, byte[]>> onDelivery = inFlight.OnDelivery;
        TopicPartition[] partitions = PartitionsOf(target.Topic);
        var turn = new PartitionCycle(partitions.Length, 0, PartitionCycle.RecordsPerBatch(_scenario.BatchBytesMax, _scenario.ValueBytes));
        var values = new ValueSource(_scenario.ValueBytes, 0);
        var message = new Message<Null, byte[]>();
        long records = 0;
        long recordsMeasured = 0;
        ulong checksum = 0;

        // The client can take a second to connect and to get its producer id, which must not use up the warm-up.
        SendBurst();
        producer.Flush(cancellationToken);

        MeasuredSpan span = _scenario.SpanFrom(Stopwatch.GetTimestamp());
        while (span.Advance(Stopwatch.GetTimestamp(), (long)BurstRecords * _scenario.ValueBytes) != LoadStage.Over)
        {
            SendBurst();
            if (span.HasStarted)
            {
                recordsMeasured += BurstRecords;
            }
        }

        inFlight.Drain(cancellationToken);
        var produced = new Throughput(recordsMeasured, recordsMeasured * _scenario.ValueBytes, span.SecondsUntil(Stopwatch.GetTimestamp()));
        return new ClientResult
        {
            Client = ClientName,
            Produced = produced,
            CpuSeconds = span.CpuSeconds(),
            CpuBytes = produced.Bytes,
            RecordsAcknowledged = records,
            ValuesChecksum = checksum,
        };

        void SendBurst()
        {
            inFlight.Add(cancellationToken);
            long nowTicks = Stopwatch.GetTimestamp();
            for (int i = 0; i < BurstRecords; i++)
            {
                message.Value = values.Next(nowTicks);
                producer.Produce(partitions[turn.Current], message, onDelivery);
                checksum += values.LastHash;
                turn.Advance();
            }

            records += BurstRecords;
        }
    }

    private ClientResult CatchUp(CancellationToken cancellationToken)
    {
        Throughput warmup = Read(CatchUpLoad.WarmupOf(target).Topic, cancellationToken);
        TimeSpan cpuBefore = Environment.CpuUsage.TotalTime;
        Throughput consumed = Read(target.Topic, cancellationToken);
        return new ClientResult
        {
            Client = ClientName,
            Consumed = consumed,
            CpuSeconds = (Environment.CpuUsage.TotalTime - cpuBefore).TotalSeconds,
            CpuBytes = consumed.Bytes,
            WarmupBytesConsumed = warmup.Bytes,
        };
    }

    private Throughput Read(string topic, CancellationToken cancellationToken)
    {
        var config = new ConsumerConfig(Connection())
        {
            GroupId = target.GroupName(0),
            EnableAutoCommit = false,
            EnableAutoOffsetStore = false,
            ConsumeResultFields = "none",

            // At its defaults the client pauses for a second whenever its queue is full, and half a second at the end of a partition.
            FetchQueueBackoffMs = 10,
            FetchWaitMaxMs = 10,
        };
        using IConsumer<Ignore, byte[]> consumer = new ConsumerBuilder<Ignore, byte[]>(config).Build();
        TopicPartition[] partitions = PartitionsOf(topic);
        long records = partitions.Sum(partition => consumer.QueryWatermarkOffsets(partition, TimeSpan.FromMinutes(1)).High.Value);
        if (records == 0)
        {
            throw new BenchException($"{_scenario.Name}: the topic {topic} is empty");
        }

        consumer.Assign(partitions.Select(partition => new TopicPartitionOffset(partition, 0)));
        long bytes = consumer.Consume(cancellationToken).Message.Value.Length;
        var clock = Stopwatch.StartNew();
        for (long i = 1; i < records; i++)
        {
            bytes += consumer.Consume(cancellationToken).Message.Value.Length;
        }

        return new Throughput(records, bytes, clock.Elapsed.TotalSeconds);
    }

    private TopicPartition[] PartitionsOf(string topic) =>
        [.. Enumerable.Range(0, _scenario.Partitions).Select(index => new TopicPartition(topic, index))];

    /// <summary>Makes the sender wait. The client's own limit throws an exception instead, whose cost would be measured.</summary>
    private sealed class BurstsInFlight(int burstsMax) : IDisposable
    {
        private readonly SemaphoreSlim _free = new(burstsMax);
        private long _delivered;
        private string? _failure;

        public void Add(CancellationToken cancellationToken) => _free.Wait(cancellationToken);

        /// <summary>Called on the client's polling thread, or on one that flushes.</summary>
        public void OnDelivery(DeliveryReport<Null, byte[]> report)
        {
            if (report.Error.IsError)
            {
                _failure = report.Error.Reason;
            }

            if (Interlocked.Increment(ref _delivered) % BurstRecords == 0)
            {
                _free.Release();
            }
        }

        /// <summary>Returns at the last delivery report.</summary>
        /// <exception cref="BenchException">A record was not acknowledged.</exception>
        public void Drain(CancellationToken cancellationToken)
        {
            for (int i = 0; i < burstsMax; i++)
            {
                _free.Wait(cancellationToken);
            }

            if (_failure is not null)
            {
                throw new BenchException($"a record was not acknowledged: {_failure}");
            }
        }

        public void Dispose() => _free.Dispose();
    }
}
