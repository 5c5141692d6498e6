using System.Diagnostics;
using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Client;

namespace LogBroker.Bench.Transactions;

/// <summary>
/// One producer begins each transaction when the last one is committed, and one reader gets the committed records. Transactions.java
/// does the same with Kafka's Java client.
/// </summary>
internal sealed class TransactionsLoad(LoadTarget target)
{
    private readonly Scenario _scenario = target.Scenario;
    private readonly ValueSource _values = new(target.Scenario.ValueBytes, producer: 0);
    private volatile LatencyRecorder? _visible;
    private long _committed;
    private long _read;

    public async Task<ClientResult> RunAsync(CancellationToken cancellationToken)
    {
        await using LogBrokerClient client = target.Connect();
        await using TransactionalProducer producer = client.CreateTransactionalProducer(target.Topic);
        await using var reader = new WorkerPool(cancellationToken);
        reader.Start(ReadAsync);

        // The first transaction creates the coordinator's topic.
        await CommitAsync(producer, Stopwatch.GetTimestamp(), cancellationToken);
        await UntilReadAsync(reader);
        await RepeatAsync(producer, _scenario.Warmup, null, cancellationToken);

        long before = _committed;
        long start = Stopwatch.GetTimestamp();
        var commits = new LatencyRecorder(start, _scenario.Duration);
        _visible = new LatencyRecorder(start, _scenario.Duration);
        await RepeatAsync(producer, _scenario.Duration, commits, cancellationToken);
        double seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        await UntilReadAsync(reader);
        long measured = _committed - before;
        return new ClientResult
        {
            Client = LoadProgram.ClientName,
            Produced = new Throughput(measured, measured * _scenario.ValueBytes, seconds),
            Ack = commits.ToLatency(),
            EndToEnd = _visible.ToLatency(),
            RecordsAcknowledged = _committed,
            RecordsFound = Interlocked.Read(ref _read),
        };
    }

    private async Task RepeatAsync(TransactionalProducer producer, TimeSpan time, LatencyRecorder? commits, CancellationToken cancellation)
    {
        long start = Stopwatch.GetTimestamp();
        for (long begin = start; Stopwatch.GetElapsedTime(start, begin) < time; begin = Stopwatch.GetTimestamp())
        {
            await CommitAsync(producer, begin, cancellation);
            commits?.Record(begin, Stopwatch.GetTimestamp());
        }
    }

    private async Task CommitAsync(TransactionalProducer producer, long beginTicks, CancellationToken cancellation)
    {
        await using Transaction transaction = await producer.BeginAsync(cancellation);
        for (int i = 0; i < _scenario.RecordsInFlight; i++)
        {
            await transaction.EnqueueAsync(target.Topic, new ProducerRecord(_values.Next(beginTicks)), cancellationToken: cancellation);
        }

        await transaction.CommitAsync(cancellation);
        _committed += _scenario.RecordsInFlight;
    }

    private async Task ReadAsync(CancellationToken stop)
    {
        await using LogBrokerClient client = target.Connect();
        var options = new ReadOptions { Isolation = ReadIsolation.Committed, ReuseBuffers = true };
        await foreach (ConsumedRecord record in client.ReadAsync(target.Topic, Position.Start, options: options, cancellationToken: stop))
        {
            _visible?.Record(ValueSource.IntendedTicks(record.Value!.Value.Span), Stopwatch.GetTimestamp());
            Interlocked.Increment(ref _read);
        }
    }

    private Task UntilReadAsync(WorkerPool reader) =>
        reader.UntilAsync(() => Task.FromResult(Interlocked.Read(ref _read) >= _committed), $"all {_committed} records were read");
}
