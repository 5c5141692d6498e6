using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// Appends another cluster's batches to mirror topics, over one stream to each leader; from <see cref="MirrorsAdmin.CreateImporter"/>.
/// Thread-safe. Any number of imports may be in flight, and those of one partition are sent in the order of the calls.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MirrorImporter : IAsyncDisposable
{
    /// <summary>The client waits this much longer than the broker, whose error says more.</summary>
    private static readonly TimeSpan TimeoutMargin = TimeSpan.FromSeconds(5);

    private readonly BrokerCalls _calls;
    private readonly MetadataCache _metadata;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, ImportStream> _streams = [];
    private readonly Dictionary<string, List<PendingImport>> _waitingForLeaders = [];
    private readonly HashSet<string> _staleTopics = [];
    private bool _isDisposed;

    internal MirrorImporter(BrokerCalls calls, MetadataCache metadata)
    {
        _calls = calls;
        _metadata = metadata;
    }

    /// <summary>
    /// Appends a range of the source's offsets, and completes when a majority has it. It does not retry: after a retriable error, an
    /// unknown outcome or a cancellation, the first batches may have been written, so continue at the partition's end.
    /// </summary>
    /// <param name="partition">A partition of a mirror topic.</param>
    /// <param name="source">The value that the topic's <see cref="MirrorsAdmin.SourceKey"/> must have.</param>
    /// <param name="expectedOffset">The partition's present end; else the error is <see cref="ErrorCode.OffsetMismatch"/>.</param>
    /// <param name="batches">
    /// Whole batches as they were fetched, without those of aborted or open transactions; at most 32 MiB, and none for a gap. The broker
    /// removes their producer fields and drops control batches. The memory is in use until the task ends.
    /// </param>
    /// <param name="endOffset">The partition's end afterwards. Offsets without a record become gaps.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="LogBrokerException">The import was refused, or its outcome is unknown.</exception>
    public async Task ImportAsync(
        TopicPartition partition, string source, long expectedOffset, ReadOnlyMemory<byte> batches, long endOffset,
        CancellationToken cancellationToken = default)
    {
        Check.Topic(partition.Topic);
        Check.Text(source, 1, Limits.MirrorSourceCharsMax, nameof(source));
        cancellationToken.ThrowIfCancellationRequested();
        if (batches.Length > Limits.BatchBytesMax)
        {
            throw new LogBrokerException(
                ErrorCode.RecordTooLarge,
                $"the batches of {partition} from offset {expectedOffset} have {batches.Length} bytes, at most {Limits.BatchBytesMax}");
        }

        int timeoutMs = (int)Math.Clamp(_calls.Options.RequestTimeout.TotalMilliseconds, 1, Limits.ProduceTimeoutMsMax);
        var head = new ProduceHead(0, partition.Topic, partition.Partition, RequiredAcks.Quorum, timeoutMs, 0, expectedOffset);
        var import = new PendingImport(head with { MirrorSource = source, EndOffset = endOffset }, batches);
        Route(import);
        try
        {
            TimeSpan timeout = TimeSpan.FromMilliseconds(timeoutMs) + TimeoutMargin;
            await import.WaitAsync(timeout, _calls.Options.TimeProvider, cancellationToken).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.IsRetriable || e is OutcomeUnknownException)
        {
            if (!_metadata.ApplyLeaderHint(partition.Topic, partition.Partition, e))
            {
                lock (_lock)
                {
                    _staleTopics.Add(partition.Topic);
                }
            }

            throw;
        }
    }

    /// <summary>Closes the streams. Imports in flight end with an unknown outcome.</summary>
    public async ValueTask DisposeAsync()
    {
        ImportStream[] streams;
        lock (_lock)
        {
            _isDisposed = true;
            streams = [.. _streams.Values];
        }

        await Task.WhenAll(streams.Select(static stream => stream.AbortAsync())).ConfigureAwait(false);
    }

    /// <summary>While a topic's leaders are looked up, all its imports wait, so that none overtakes another.</summary>
    private void Route(PendingImport import)
    {
        string topic = import.Head.Topic;
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_waitingForLeaders.TryGetValue(topic, out List<PendingImport>? waiting))
            {
                waiting.Add(import);
            }
            else if (_staleTopics.Remove(topic) || !TrySend(import))
            {
                _waitingForLeaders[topic] = [import];
                _ = FindLeadersAsync(topic);
            }
        }
    }

    private async Task FindLeadersAsync(string topic)
    {
        Task<TopicMetadata> refresh = _metadata.RefreshAsync(topic, CancellationToken.None, useOtherServer: true);
        await ((Task)refresh).ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            _waitingForLeaders.Remove(topic, out List<PendingImport>? waiting);
            foreach (PendingImport import in waiting!)
            {
                if ((_isDisposed ? new ObjectDisposedException(nameof(MirrorImporter)) : refresh.Exception?.InnerException) is { } failure)
                {
                    import.Complete(failure);
                }
                else if (!TrySend(import))
                {
                    import.Complete(_metadata.NoLeader(new TopicPartition(topic, import.Head.Partition)));
                }
            }
        }
    }

    /// <summary>False if the partition's leader is unknown. Call under the lock.</summary>
    private bool TrySend(PendingImport import)
    {
        if (_metadata.LeaderOf(import.Head.Topic, import.Head.Partition) is not { Server: var server })
        {
            return false;
        }

        if (!_streams.TryGetValue(server, out ImportStream? stream) || !stream.TrySend(import))
        {
            _streams[server] = new ImportStream(_calls, server, import);
        }

        return true;
    }
}
