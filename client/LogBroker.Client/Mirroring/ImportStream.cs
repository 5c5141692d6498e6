using System.Collections.Concurrent;
using System.Threading.Channels;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// One import stream to one server. A loop writes all queued imports and then flushes, and another reads their acknowledgements. The
/// server limits what is in flight by flow control. When the stream ends, every import without a result fails. Thread-safe.
/// </summary>
internal sealed class ImportStream
{
    private readonly Channel<PendingImport> _queue = Channel.CreateUnbounded<PendingImport>(new() { SingleReader = true });
    private readonly ConcurrentDictionary<ulong, PendingImport> _sent = [];
    private readonly AsyncDuplexStreamingCall<ProduceSend, ProduceReply> _call;
    private readonly string _server;
    private readonly Task _running;

    public ImportStream(BrokerCalls calls, string server, PendingImport first)
    {
        _server = server;
        _call = calls.Channels.For(server, ChannelUse.Produce).Duplex(ProduceStreamMethod.Import, calls.Channels.StreamOptions());
        _ = TrySend(first);
        _running = Task.Run(() => RunAsync(calls.Options.ClientId));
    }

    /// <summary>False if the stream has ended, or the server has announced that it will.</summary>
    public bool TrySend(PendingImport import)
    {
        import.Stream = this;
        return _queue.Writer.TryWrite(import);
    }

    /// <summary>Ends the stream, and completes when all its imports have a result.</summary>
    public Task AbortAsync()
    {
        _call.Dispose();
        return _running;
    }

    private async Task RunAsync(string clientId)
    {
        Task writing = Task.CompletedTask;
        LogBrokerException why = new ServerUnreachableException($"{_server} ended the import stream") { Endpoint = _server };
        try
        {
            // A failed write needs no handling, because the read side reports why the call failed.
            var open = new ProduceSend(new ProduceRequest { Open = new() { ClientId = clientId } }, default, default);
            await _call.RequestStream.WriteAsync(open).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (await _call.ResponseStream.MoveNext().ConfigureAwait(false))
            {
                writing = Task.Run(WriteAsync);
                await ReadAsync().ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            why = e is RpcException rpc
                ? CallErrors.ToException(rpc, new CallInfo(_server))
                : new ServerUnreachableException($"the import stream to {_server} failed: {e.Message}", e) { Endpoint = _server };
        }

        _queue.Writer.TryComplete();
        _call.Dispose();
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (PendingImport import in _sent.Values)
        {
            import.Complete(import.UnknownOutcome(why.Message, why));
        }

        while (_queue.Reader.TryRead(out PendingImport? unsent))
        {
            unsent.Complete(why);
        }
    }

    private async Task ReadAsync()
    {
        while (await _call.ResponseStream.MoveNext().ConfigureAwait(false))
        {
            (ProduceResponse? control, ProduceAckView ack) = _call.ResponseStream.Current;
            if (control?.GoAway is not null)
            {
                _queue.Writer.TryComplete();
            }
            else if (control is null && _sent.TryRemove(ack.CorrelationId, out PendingImport? import))
            {
                var call = new CallInfo(_server, import.Head.Topic, import.Head.Partition);
                import.Complete(ack.Error is null ? null : CallErrors.ToException(ack.Error, call));
            }
        }
    }

    private async Task WriteAsync()
    {
        ulong id = 0;
        while (await _queue.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            while (_queue.Reader.TryRead(out PendingImport? import))
            {
                if (!import.TryBeginWrite())
                {
                    continue;
                }

                try
                {
                    _sent[++id] = import;
                    var message = new ProduceSend(null, import.Head with { CorrelationId = id }, import.Batches);
                    await _call.RequestStream.WriteAsync(message, WriteHint.Buffer).ConfigureAwait(false);
                }
                finally
                {
                    import.EndWrite();
                }
            }

            await _call.RequestStream.FlushAsync().ConfigureAwait(false);
        }

        await _call.RequestStream.CompleteAsync().ConfigureAwait(false);
    }
}
