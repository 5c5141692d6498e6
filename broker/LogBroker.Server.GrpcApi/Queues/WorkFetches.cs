using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Server.Metrics;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>A fetch of a work stream that has ended, and the monotonic time at which it did.</summary>
internal readonly record struct EndedFetch(QueueDelivery[] Deliveries, long EndedAt);

/// <summary>
/// Turns the credit of a work stream into fetches. Each fetch reserves credit, and returns what it has not used. Only a few are in flight
/// or waiting to be written, so a client that does not read ties up little. Not thread-safe.
/// </summary>
internal sealed class WorkFetches(
    IQueueWorker worker, TopicPartition[] partitions, Throttle throttle, ClientTraffic traffic, TimeProvider time, Action wake)
{
    private const int FetchesMax = 4;
    private const int CreditRecordsMax = 100_000;

    private readonly List<(QueueFetch Fetch, Task<EndedFetch> Ended)> _fetches = [];
    private CancellationTokenSource _interrupt = new();
    private TopicPartition[] _partitions = partitions;
    private Task _quotaWait = Task.CompletedTask;
    private bool _hasWaitedForQuota;

    /// <summary>The credit, including what fetches have reserved.</summary>
    private (long Records, long Bytes) _credit;
    private (long Records, long Bytes) _reserved;

    /// <summary>
    /// True if the last fetch got less than it could take. One fetch is enough then: more would only split the same records into smaller
    /// deliveries.
    /// </summary>
    private bool _hasSpareCredit;

    public bool IsEmpty => _fetches.Count == 0;

    /// <summary>True if the credit is gone, but a fetch may still deliver. Such a fetch was interrupted, so it ends soon.</summary>
    public bool HasLastDeliveries => _credit.Records <= 0 && _fetches.Count > 0;

    public void AddCredit(int records, int bytes)
    {
        _credit = (Math.Min(_credit.Records + records, CreditRecordsMax), Math.Min(_credit.Bytes + bytes, int.MaxValue));
        if (records < 0 && _credit.Records < _reserved.Records)
        {
            Interrupt();
        }
    }

    /// <summary>Stops fetching from partitions that have failed.</summary>
    public void Remove(IEnumerable<TopicPartition> failed)
    {
        if (failed.Any())
        {
            _partitions = [.. _partitions.Except(failed)];
            Interrupt();
        }
    }

    /// <summary>Sends settlements, and with them a fetch if there is credit for one. Returns null without settlements.</summary>
    /// <param name="settlements">May be empty.</param>
    /// <param name="waitMs">How long the fetch may wait for records; 0 for no fetch.</param>
    public Task<Result<SettleOutcome[]>[]>? Send(PartitionSettlements[] settlements, int waitMs)
    {
        QueueFetch? fetch = waitMs > 0 ? NextFetch(waitMs) : null;
        if (fetch is null && settlements.Length == 0)
        {
            return null;
        }

        using Throttle.RequestTimer timed = throttle.TimeRequest();
        WorkerResponse response = worker.Send(settlements, fetch, _interrupt.Token);
        if (fetch is not null)
        {
            _reserved = (_reserved.Records + fetch.RecordsMax, _reserved.Bytes + fetch.BytesMax);
            _fetches.Add((fetch, WakeAfter(StampAsync(response.Fetched))));
        }

        return settlements.Length == 0 ? null : WakeAfter(response.Settled);
    }

    /// <summary>Takes the oldest fetch that has ended, and charges its deliveries. The caller disposes of them.</summary>
    public EndedFetch? TakeEnded()
    {
        int index = _fetches.FindIndex(static f => f.Ended.IsCompleted);
        if (index < 0)
        {
            return null;
        }

        QueueFetch fetch = _fetches[index].Fetch;
        EndedFetch ended = _fetches[index].Ended.Result;
        _fetches.RemoveAt(index);
        long bytes = ended.Deliveries.Sum(static d => (long)d.Batches.Length);
        long records = ended.Deliveries.Sum(static d => d.Ranges.Sum(static r => r.Last - r.First + 1));
        _reserved = (_reserved.Records - fetch.RecordsMax, _reserved.Bytes - fetch.BytesMax);
        _credit = (_credit.Records - records, _credit.Bytes - bytes);
        _hasSpareCredit = records < fetch.RecordsMax && 2 * bytes < fetch.BytesMax;
        throttle.Charge(QuotaKeys.ConsumerByteRate, bytes);
        traffic.OnDelivered(ended.Deliveries);
        Remove(ended.Deliveries.Where(static d => d.Error is not null).Select(static d => d.Partition));
        return ended;
    }

    /// <summary>Ends the fetches, and gives back what they have acquired.</summary>
    public async Task CloseAsync()
    {
        Interrupt();
        foreach ((_, Task<EndedFetch> ended) in _fetches)
        {
            QueueDelivery[] deliveries = (await ended).Deliveries;
            _ = WorkRequests.GiveBackAsync(worker, deliveries);
            foreach (var delivery in deliveries)
            {
                delivery.Dispose();
            }
        }
    }

    private QueueFetch? NextFetch(int waitMs)
    {
        long records = _credit.Records - _reserved.Records;
        long bytes = _credit.Bytes - _reserved.Bytes;

        // A fetch is charged when it ends, so several at once would overdraw a low quota.
        int bytesMax = throttle.CapFetchBytes(Limits.FetchBytesDefault);
        int fetchesMax = _hasSpareCredit || bytesMax < Limits.FetchBytesDefault ? 1 : FetchesMax;
        return records <= 0 || bytes <= 0 || _partitions.Length == 0 || _fetches.Count >= fetchesMax || IsThrottled()
            ? null
            : new QueueFetch(_partitions, (int)records, (int)Math.Min(bytes, bytesMax), waitMs) { OnFiltered = throttle.ChargeFetched };
    }

    /// <summary>Quotas delay fetches but not settlements, because a delayed renewal would cost the worker its locks.</summary>
    private bool IsThrottled()
    {
        if (!_quotaWait.IsCompleted)
        {
            return true;
        }

        bool mustWait = !(_hasWaitedForQuota && _quotaWait.IsCompletedSuccessfully)
            && (throttle.IsOverQuota(QuotaKeys.ConsumerByteRate) || throttle.IsOverQuota(QuotaKeys.RequestPercentage));
        if (mustWait)
        {
            _quotaWait = WakeAfter(WaitForQuotasAsync(_interrupt.Token));
        }

        return _hasWaitedForQuota = mustWait;
    }

    private async Task WaitForQuotasAsync(CancellationToken interrupt)
    {
        await throttle.WaitAsync(QuotaKeys.ConsumerByteRate, interrupt);
        await throttle.WaitAsync(QuotaKeys.RequestPercentage, interrupt);
    }

    private void Interrupt()
    {
        _interrupt.Cancel();
        _interrupt = new CancellationTokenSource();
    }

    private async Task<EndedFetch> StampAsync(Task<QueueDelivery[]> fetched) => new(await fetched, time.GetTimestamp());

    private T WakeAfter<T>(T task)
        where T : Task
    {
        task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(wake);
        return task;
    }
}
