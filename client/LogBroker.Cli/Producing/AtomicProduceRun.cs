using LogBroker.Client;
using LogBroker.Mirror.Rates;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>One run of <c>produce --atomic</c>: the whole input is one transaction, which any failure or Ctrl-C aborts.</summary>
internal sealed class AtomicProduceRun(CommandContext context, string topic, IRecordSource source, ProduceInput input, long skipped)
{
    /// <summary>The longest transaction timeout that a broker allows by default.</summary>
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromMinutes(15);

    private long _records;
    private long _bytes;

    /// <summary>Writes everything, commits and reports.</summary>
    public async Task<ExitCode> RunAsync(string? transactionalId, ProducerOptions options, RecordRate? rate, CancellationToken ct)
    {
        long startedAt = context.Host.Time.GetTimestamp();
        await using LogBrokerClient client = context.CreateRetryingClient();
        _ = await client.Topics.GetAsync(topic, ct);
        await using TransactionalProducer producer = client.CreateTransactionalProducer(new TransactionOptions
        {
            TransactionalId = transactionalId ?? $"logbroker-cli-{Guid.NewGuid():N}",
            Timeout = TransactionTimeout,
            Producer = options,
        });
        await using Transaction transaction = await producer.BeginAsync(ct);
        try
        {
            using ProgressLine? progress = input.IsInteractive ? null : ProgressLine.Start(context, ProgressState);
            await EnqueueAsync(transaction, rate, ct);
            await transaction.FlushAsync(ct);
        }
        catch (Exception e) when (e is CliException or LogBrokerException or OperationCanceledException)
        {
            context.Info($"aborted after {HumanSize.Counted(_records, "record")}; readers see none of them");
            throw;
        }

        await transaction.CommitAsync(CancellationToken.None);
        TimeSpan elapsed = context.Host.Time.GetElapsedTime(startedAt);
        context.ReportResult(
            new OutputRecord
            {
                { "topic", topic },
                { "recordsCommitted", _records },
                { "bytesCommitted", _bytes },
                { "elapsedMs", (long)elapsed.TotalMilliseconds },
            },
            $"committed {HumanSize.Counted(_records, "record")} ({HumanSize.Bytes(_bytes)}) in {HumanSize.Duration(elapsed)}");
        return ExitCode.Ok;
    }

    private async Task EnqueueAsync(Transaction transaction, RecordRate? rate, CancellationToken ct)
    {
        RatePacer? pacer = rate is { } some ? new RatePacer(some.RecordsPerSecond, context.Host.Time) : null;
        for (long number = 1; await ReadAsync(ct) is { } record; number++)
        {
            if (number > skipped)
            {
                if (pacer is not null)
                {
                    await pacer.WaitAsync(1, ct);
                }

                await transaction.EnqueueAsync(topic, record, ct);
                _records++;
                _bytes = _bytes + (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
            }
        }
    }

    private async ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct)
    {
        try
        {
            return await source.ReadAsync(ct);
        }
        catch (IOException e)
        {
            throw new CliException(ExitCode.Unexpected, "cannot read the input: " + e.Message);
        }
    }

    private (double? Share, string Text) ProgressState() =>
        (input.Length is { } length and > 0 ? (double)source.BytesRead / length : null, $"{HumanSize.Counted(_records, "record")} read");
}
