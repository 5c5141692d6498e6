using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using WireEntry = LogBroker.Protocol.V1.TableEntry;
using WireFreshness = LogBroker.Protocol.V1.TableFreshness;

namespace LogBroker.Client;

/// <summary>An entry of a partition's materialized table.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Entry">The key's newest record.</param>
/// <param name="Freshness">How fresh it is.</param>
/// <param name="PartitionCount">The topic's partition count, as the responding broker knows it; 0 if it is not reported.</param>
internal readonly record struct TableLookup(int Partition, WireEntry Entry, WireFreshness Freshness, int PartitionCount = 0);

/// <summary>The offset after a table's own writes to a partition, which a read with these options must reflect; 0 for none.</summary>
internal delegate long OwnWrites(int partition, TableReadOptions options);

/// <summary>Queries the materialized tables of partitions at their leaders or followers. One per client. Thread-safe.</summary>
internal sealed class TableCalls(BrokerCalls calls, MetadataCache metadata)
{
    private const int KeysMax = 1_000;
    private const int RedirectsMax = 3;

    private readonly LookupRoutes _routes = new(calls);
    private readonly ConcurrentDictionary<(string Topic, int Partition, bool Linearizable, bool Followers), SharedLookups> _shared = new();

    public TimeProvider Clock => calls.Options.TimeProvider;

    public async ValueTask<int> PartitionCountAsync(string topic, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return (await metadata.GetAsync(topic, cancellation).ConfigureAwait(false)).Partitions.Count;
    }

    /// <summary>
    /// Refreshes the partition count, because a broker knows another one. From the second attempt on it waits first: the broker may lag.
    /// </summary>
    public async Task RefreshPartitionCountAsync(string topic, long begin, int attempt, CancellationToken cancellation)
    {
        if (attempt > 1)
        {
            var failure = new LogBrokerException(ErrorCode.Busy, $"the brokers report different partition counts for topic {topic}")
            {
                Topic = topic,
            };
            await OffsetFinder.WaitOrThrowAsync(calls, failure, begin, attempt, cancellation).ConfigureAwait(false);
        }

        await metadata.RefreshAsync(topic, cancellation, useOtherServer: attempt > 1).ConfigureAwait(false);
    }

    /// <summary>The look-ups of a partition that share their requests.</summary>
    public SharedLookups LookupsOf(string topic, int partition, TableReadOptions options) => _shared.GetOrAdd(
        (topic, partition, options.Linearizable, options.AllowFollowers),
        static (at, with) => new SharedLookups(
            (keys, begin, token) => with.Self.GetInPartsAsync(new(at.Topic, at.Partition), keys, with.Options, 0, begin, token),
            with.Self.Clock),
        (Self: this, Options: options));

    /// <summary>Looks up keys of one partition, once its table has reached an offset. Shares no request, because it may wait.</summary>
    public Task<TableLookup[]> GetOnceAppliedAsync(
        TopicPartition partition, byte[][] keys, TableReadOptions options, long appliedMin, CancellationToken cancellation) =>
        GetInPartsAsync(partition, keys, options, appliedMin, Clock.GetTimestamp(), cancellation);

    /// <summary>One result per key, in order.</summary>
    public async Task<TableLookup[]> GetAsync(
        string topic, (byte[] Key, int Partition)[] keys, TableReadOptions options, OwnWrites ownWrites, CancellationToken cancellation)
    {
        long begin = Clock.GetTimestamp();
        var responses = new TableLookup[keys.Length];
        await Task.WhenAll(Enumerable.Range(0, keys.Length)
            .GroupBy(i => keys[i].Partition)
            .SelectMany(static p => p.Chunk(KeysMax).Select(some => (Partition: p.Key, Some: some)))
            .Select(async chunk =>
            {
                var partition = new TopicPartition(topic, chunk.Partition);
                byte[][] some = [.. chunk.Some.Select(i => keys[i].Key)];
                long written = ownWrites(chunk.Partition, options);
                TableLookup[] part = await GetInPartsAsync(partition, some, options, 0, begin, cancellation).ConfigureAwait(false);
                if (part[0].Freshness.AppliedOffset < written)
                {
                    part = await GetOnceAppliedAsync(partition, some, options, written, cancellation).ConfigureAwait(false);
                }

                for (int i = 0; i < part.Length; i++)
                {
                    responses[chunk.Some[i]] = part[i];
                }
            })).ConfigureAwait(false);
        return responses;
    }

    /// <summary>Reads all partitions, one after the other. When a server is lost it continues after the last key.</summary>
    public async IAsyncEnumerable<TableLookup> ScanAsync(
        string topic,
        ReadOnlyMemory<byte> prefix,
        TableReadOptions options,
        OwnWrites ownWrites,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        TopicMetadata known = await metadata.RefreshAsync(topic, cancellation).ConfigureAwait(false);
        for (int partition = 0; partition < known.Partitions.Count; partition++)
        {
            var request = new TableScanRequest
            {
                Topic = topic,
                Partition = partition,
                Prefix = ByteString.CopyFrom(prefix.Span),
                Linearizable = options.Linearizable,
                AllowFollower = options.AllowFollowers,
                AppliedOffsetMin = ownWrites(partition, options),
            };
            await foreach (TableLookup response in ScanOneAsync(request, options, cancellation).ConfigureAwait(false))
            {
                yield return response;
            }
        }
    }

    private async IAsyncEnumerable<TableLookup> ScanOneAsync(
        TableScanRequest request, TableReadOptions options, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var retry = new RetryState(this, new TopicPartition(request.Topic, request.Partition), options, Clock.GetTimestamp());
        for (bool isOver = false; !isOver;)
        {
            string server = await retry.ServerAsync(cancellation).ConfigureAwait(false);
            using AsyncServerStreamingCall<TableScanResponse> call = calls.Channels.For(server, ChannelUse.Fetch).ServerStreaming(
                TableMethods.Scan, request.Clone(), new CallOptions(cancellationToken: cancellation));
            while (true)
            {
                TableScanResponse? response = null;
                try
                {
                    response = await call.ResponseStream.MoveNext(cancellation).ConfigureAwait(false) ? call.ResponseStream.Current : null;
                    retry.Succeeded();
                }
                catch (RpcException e)
                {
                    cancellation.ThrowIfCancellationRequested();
                    await retry.FailedAsync(e, server, cancellation).ConfigureAwait(false);
                    break;
                }

                if (response is null)
                {
                    isOver = true;
                    break;
                }

                foreach (WireEntry entry in response.Entries)
                {
                    request.After = entry.Key;
                    yield return new TableLookup(request.Partition, entry, response.Freshness ?? new WireFreshness());
                }
            }
        }
    }

    /// <summary>Splits the keys in half while the response is too large. Only the server knows whether all values fit.</summary>
    private async Task<TableLookup[]> GetInPartsAsync(
        TopicPartition partition, byte[][] keys, TableReadOptions options, long appliedMin, long begin, CancellationToken cancellation)
    {
        try
        {
            return await FetchAsync(partition, keys, options, appliedMin, begin, cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.LimitExceeded && keys.Length > 1)
        {
            int half = keys.Length / 2;
            TableLookup[] front = await GetInPartsAsync(partition, keys[..half], options, appliedMin, Clock.GetTimestamp(), cancellation)
                .ConfigureAwait(false);
            TableLookup[] back = await GetInPartsAsync(partition, keys[half..], options, appliedMin, Clock.GetTimestamp(), cancellation)
                .ConfigureAwait(false);
            return [.. front, .. back];
        }
    }

    private async Task<TableLookup[]> FetchAsync(
        TopicPartition partition, byte[][] keys, TableReadOptions options, long appliedMin, long begin, CancellationToken cancellation)
    {
        var request = new TableGetRequest
        {
            Topic = partition.Topic,
            Partition = partition.Partition,
            Linearizable = options.Linearizable,
            AllowFollower = options.AllowFollowers,
            AppliedOffsetMin = appliedMin,
        };
        request.Keys.Add(keys.Select(static k => UnsafeByteOperations.UnsafeWrap(k)));
        var retry = new RetryState(this, partition, options, begin);
        using var attempts = new CallAttempts<TableGetResponse>(
            calls, CallRules.SlowQuery(partition.Topic), begin, calls.Options.RequestTimeout, cancellation);
        try
        {
            while (true)
            {
                string server = await retry.ServerAsync(attempts.Cancellation).ConfigureAwait(false);
                try
                {
                    TableGetResponse response = await _routes.GetAsync(attempts, retry.AttemptAt(server), request).ConfigureAwait(false);
                    return ResultsOf(request, response, server);
                }
                catch (RpcException e)
                {
                    cancellation.ThrowIfCancellationRequested();
                    await retry.FailedAsync(e, server, attempts.Cancellation).ConfigureAwait(false);
                }
            }
        }
        catch (Exception e) when (attempts.HasTimedOutRead)
        {
            (TableGetResponse response, string server) = await attempts.LateResponseAsync(e).ConfigureAwait(false);
            return ResultsOf(request, response, server);
        }
    }

    private static TableLookup[] ResultsOf(TableGetRequest request, TableGetResponse response, string server)
    {
        if (response.Entries.Count != request.Keys.Count)
        {
            throw new LogBrokerException(ErrorCode.Internal, $"{server} returned {response.Entries.Count} of {request.Keys.Count} keys")
            {
                Endpoint = server,
            };
        }

        WireFreshness freshness = response.Freshness ?? new WireFreshness();
        var lookups = new TableLookup[response.Entries.Count];
        for (int i = 0; i < lookups.Length; i++)
        {
            lookups[i] = new TableLookup(request.Partition, response.Entries[i], freshness, response.PartitionCount);
        }

        return lookups;
    }

    /// <summary>The retry state of one request, which tries one server after another until its deadline.</summary>
    private sealed class RetryState(TableCalls owner, TopicPartition partition, TableReadOptions options, long begin)
    {
        private readonly BrokerCalls _calls = owner.Calls;
        private long _begin = begin;
        private int _attempt = 1;
        private int _redirects;
        private bool _isLeaderOnly;

        public CallInfo AttemptAt(string server) =>
            new(server, partition.Topic, partition.Partition, _attempt, _calls.Options.TimeProvider.GetElapsedTime(_begin));

        public async ValueTask<string> ServerAsync(CancellationToken cancellation)
        {
            while (true)
            {
                if (CachedServer() is { } server)
                {
                    return server;
                }

                await FailedAsync(owner.Metadata.NoLeader(partition), cancellation).ConfigureAwait(false);
            }
        }

        /// <summary>Restarts the timeout and the attempt count.</summary>
        public void Succeeded()
        {
            _begin = _calls.Options.TimeProvider.GetTimestamp();
            _attempt = 1;
            _redirects = 0;
        }

        public Task FailedAsync(RpcException e, string server, CancellationToken cancellation) =>
            FailedAsync(CallErrors.ToException(e, AttemptAt(server)), cancellation);

        private async Task FailedAsync(LogBrokerException failure, CancellationToken cancellation)
        {
            if (failure is ServerUnreachableException && failure.Endpoint is { } lost)
            {
                _calls.Servers.MarkUnreachable(lost);
            }
            else if (failure.Reason == ErrorCode.Timeout && failure.Endpoint is { } slow)
            {
                _calls.Servers.Suspect(slow);
                _calls.Channels.Reconnect(slow);
            }

            // All calls skip an unreachable replica. If a replica returns an error, only this request falls back to the leader.
            _isLeaderOnly |= failure is not ServerUnreachableException && failure.Reason != ErrorCode.Timeout;
            if (owner.Metadata.ApplyLeaderHint(partition.Topic, partition.Partition, failure) && _redirects++ < RedirectsMax)
            {
                return;
            }

            _redirects = 0;
            await OffsetFinder.WaitOrThrowAsync(_calls, failure, _begin, _attempt, cancellation).ConfigureAwait(false);
            _attempt++;
            await owner.Metadata.RefreshAsync(partition.Topic, cancellation, useOtherServer: true).ConfigureAwait(false);
        }

        private string? CachedServer() => (options.AllowFollowers && !_isLeaderOnly
            ? owner.Metadata.ReplicaOf(partition.Topic, partition.Partition)
            : owner.Metadata.LeaderOf(partition.Topic, partition.Partition))?.Server;
    }

    private BrokerCalls Calls => calls;

    private MetadataCache Metadata => metadata;
}
