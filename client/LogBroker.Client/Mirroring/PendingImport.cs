using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>One import, from its call until its result. Makes sure that the caller's memory is not read after that. Thread-safe.</summary>
internal sealed class PendingImport(ProduceHead head, ReadOnlyMemory<byte> batches)
{
    /// <summary>How long a cancelled import's write may continue before its stream is aborted.</summary>
    private static readonly TimeSpan WriteGrace = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource<Exception?> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _written = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isClaimed; // by the writer, or by the caller when it gives up

    public ProduceHead Head => head;

    public ReadOnlyMemory<byte> Batches => batches;

    /// <summary>The stream that has queued it, or null.</summary>
    public ImportStream? Stream { get; set; }

    /// <summary>False if the caller has given up. Otherwise <see cref="EndWrite"/> must follow.</summary>
    public bool TryBeginWrite() => !Interlocked.Exchange(ref _isClaimed, true);

    public void EndWrite() => _written.SetResult();

    public void Complete(Exception? failure) => _result.TrySetResult(failure);

    public async Task WaitAsync(TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        try
        {
            if (await _result.Task.WaitAsync(timeout, time, cancellation).ConfigureAwait(false) is { } failure)
            {
                throw failure;
            }
        }
        catch (TimeoutException e)
        {
            _ = Stream?.AbortAsync();
            throw UnknownOutcome($"no response within {timeout.TotalSeconds:0} s", e);
        }
        finally
        {
            if (Interlocked.Exchange(ref _isClaimed, true))
            {
                await _written.Task.WaitAsync(WriteGrace, time, CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await (_written.Task.IsCompleted ? _written.Task : Stream!.AbortAsync()).ConfigureAwait(false);
            }
        }
    }

    public OutcomeUnknownException UnknownOutcome(string why, Exception cause) =>
        new($"the import into {head.Topic}/{head.Partition} at offset {head.ExpectedOffset} may or may not have been written: {why}", cause)
        {
            Topic = head.Topic,
            Partition = head.Partition,
        };
}
