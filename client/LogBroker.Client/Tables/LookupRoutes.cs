using System.Collections.Concurrent;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// Sends a look-up over its server's <see cref="LookupStream"/>, or as a unary call if it may wait at the server, because on the stream it
/// would delay all later ones. A linearizable read waits, as does one for a write after an open transaction, and so may the first read of a
/// partition, which builds its table. Thread-safe.
/// </summary>
internal sealed class LookupRoutes(BrokerCalls calls)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, LookupStream> _streams = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The server that responded to the last look-up in each partition, unless that look-up failed.</summary>
    private readonly ConcurrentDictionary<TopicPartition, string> _readyAt = new();

    /// <exception cref="Rpc.RpcException">Any failure.</exception>
    public async ValueTask<TableGetResponse> GetAsync(CallAttempts<TableGetResponse> attempts, CallInfo attempt, TableGetRequest request)
    {
        var partition = new TopicPartition(request.Topic, request.Partition);
        string server = attempt.Endpoint!;
        try
        {
            if (request is { Linearizable: false, AppliedOffsetMin: 0 }
                && _readyAt.GetValueOrDefault(partition) == server
                && await StreamOf(server).TryGetAsync(attempts, attempt, request).ConfigureAwait(false) is { } streamed)
            {
                return streamed;
            }

            TableGetResponse response = await attempts.SendAsync(attempt, TableMethods.Get, request).ConfigureAwait(false);
            _readyAt[partition] = server;
            return response;
        }
        catch (Rpc.RpcException)
        {
            _readyAt.TryRemove(partition, out _);
            throw;
        }
    }

    private LookupStream StreamOf(string server)
    {
        lock (_lock)
        {
            return _streams.TryGetValue(server, out LookupStream? stream) && !stream.IsReplaceable
                ? stream
                : _streams[server] = new LookupStream(calls, server);
        }
    }
}
