using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.HttpApi;

/// <summary>The records of a request that are in the producer, and their results. One caller at a time.</summary>
internal sealed class PendingRecords(Producer producer, string topic)
{
    private static readonly DeliveryCallback OnDelivered = static (object? state, in ProduceReceipt receipt, LogBrokerException? error) =>
    {
        var result = (Result)state!;
        if (error is null)
        {
            result.Succeed(receipt);
        }
        else
        {
            result.Fail(ApiErrors.Of(error));
        }
    };

    /// <summary>Reused after each <see cref="WaitAsync"/>.</summary>
    private readonly List<Result> _results = [];
    private TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The records without a result, and one more until the caller waits.</summary>
    private int _open = 1;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>
    /// Completes when the producer has the record; the next may be sent before that. Not cancelled, because only the producer's own result
    /// distinguishes "not written" from "outcome unknown".
    /// </summary>
    public async ValueTask SendAsync(int number, ProducerRecord record)
    {
        Result result = Add(number);
        Bytes += record.Bytes;
        try
        {
            await producer.EnqueueAsync(topic, record, OnDelivered, result, CancellationToken.None);
        }
        catch (Exception e) when (WriteTarget.FailureOf(e) is { } failure)
        {
            result.Fail(failure);
        }
    }

    /// <summary>Adds a record that has failed before it was sent.</summary>
    public void Fail(int number, BrokerError failure) => Add(number).Fail(failure);

    /// <summary>Waits for all results, and returns them in the order of the records. They are valid until the next is added.</summary>
    public async Task<IEnumerable<Result>> WaitAsync()
    {
        CloseOne();
        await _completed.Task;
        IEnumerable<Result> results = _results.Take(Count);
        _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Count = 0;
        Bytes = 0;
        _open = 1;
        return results;
    }

    private Result Add(int number)
    {
        if (Count == _results.Count)
        {
            _results.Add(new Result(this));
        }

        Interlocked.Increment(ref _open);
        Result result = _results[Count++];
        result.Number = number;
        return result;
    }

    private void CloseOne()
    {
        if (Interlocked.Decrement(ref _open) == 0)
        {
            _completed.SetResult();
        }
    }

    /// <summary>A failure, or else the place of the record.</summary>
    internal sealed class Result(PendingRecords owner)
    {
        public int Number { get; set; }

        public BrokerError? Failure { get; private set; }

        public int Partition { get; private set; }

        public long Offset { get; private set; }

        public void Succeed(in ProduceReceipt receipt)
        {
            Failure = null;
            Partition = receipt.Partition;
            Offset = receipt.Offset;
            owner.CloseOne();
        }

        public void Fail(BrokerError failure)
        {
            Failure = failure;
            owner.CloseOne();
        }
    }
}
