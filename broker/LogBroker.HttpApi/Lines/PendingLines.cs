using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.HttpApi;

/// <summary>
/// The lines of a request that are in the producer, and their results. They are few, because a record costs the producer more memory than a
/// short line has bytes. One caller at a time.
/// </summary>
internal sealed class PendingLines(Producer producer, string topic)
{
    private const int LinesMax = 10_000;
    private const int BytesMax = 2 * 1024 * 1024;

    private static readonly DeliveryCallback OnDelivered = static (object? line, in ProduceReceipt _, LogBrokerException? error) =>
        ((Line)line!).Complete(error is null ? null : ApiErrors.Of(error));

    /// <summary>Reused after each <see cref="WaitAsync"/>.</summary>
    private readonly List<Line> _lines = [];
    private TaskCompletionSource _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _count;
    private long _bytes;

    /// <summary>The lines without a result, and one more until the caller waits.</summary>
    private int _open = 1;

    public bool IsFull => _count >= LinesMax || _bytes >= BytesMax;

    /// <summary>Not cancelled, because only the producer's own result distinguishes "not written" from "outcome unknown".</summary>
    public async ValueTask SendAsync(int number, ProducerRecord record)
    {
        Line line = Add(number);
        _bytes += record.Bytes;
        try
        {
            await producer.EnqueueAsync(topic, record, OnDelivered, line, CancellationToken.None);
        }
        catch (Exception e) when (WriteTarget.FailureOf(e) is { } failure)
        {
            line.Complete(failure);
        }
    }

    /// <summary>Adds a line that has failed before it was sent.</summary>
    public void Fail(int number, BrokerError failure) => Add(number).Complete(failure);

    /// <summary>Waits for all results, and moves them to a tally in the order of the lines.</summary>
    public async Task WaitAsync(LineTally tally)
    {
        CloseOne();
        await _completed.Task;
        foreach (Line line in _lines.Take(_count))
        {
            tally.Add(line.Number, line.Failure);
        }

        _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _count = 0;
        _bytes = 0;
        _open = 1;
    }

    private Line Add(int number)
    {
        if (_count == _lines.Count)
        {
            _lines.Add(new Line(this));
        }

        Interlocked.Increment(ref _open);
        Line line = _lines[_count++];
        line.Number = number;
        return line;
    }

    private void CloseOne()
    {
        if (Interlocked.Decrement(ref _open) == 0)
        {
            _completed.SetResult();
        }
    }

    private sealed class Line(PendingLines owner)
    {
        public int Number { get; set; }

        public BrokerError? Failure { get; private set; }

        public void Complete(BrokerError? failure)
        {
            Failure = failure;
            owner.CloseOne();
        }
    }
}
