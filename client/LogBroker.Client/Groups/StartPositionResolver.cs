using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// Resolves the start positions of newly assigned partitions: the committed offset, or else the auto offset reset. It retries until it
/// succeeds or the partitions are revoked; an unavailable topic does not delay the others. A non-retriable error fails the caller's
/// request, and the next request tries again.
/// </summary>
internal sealed class StartPositionResolver(ConsumerCore core)
{
    private readonly Lock _lock = new();
    private readonly List<(IReadOnlyList<HeldPartition> Partitions, CancellationToken Generation)> _failed = [];
    private volatile bool _hasFailed;

    /// <summary>Resolves the positions and starts reading, in the background.</summary>
    public void Begin(IReadOnlyList<HeldPartition> partitions, CancellationToken generation) =>
        _ = Task.Run(() => RunAsync(partitions, generation), CancellationToken.None);

    /// <summary>Retries non-retriable failures, because the caller has seen the error and still requests records.</summary>
    public void RetryFailed()
    {
        if (!_hasFailed)
        {
            return;
        }

        (IReadOnlyList<HeldPartition> Partitions, CancellationToken Generation)[] failed;
        lock (_lock)
        {
            failed = [.. _failed];
            _failed.Clear();
            _hasFailed = false;
        }

        foreach ((IReadOnlyList<HeldPartition> partitions, CancellationToken generation) in failed)
        {
            if (partitions.Any(NeedsPosition))
            {
                Begin([.. partitions.Where(NeedsPosition)], generation);
            }
        }
    }

    private async Task RunAsync(IReadOnlyList<HeldPartition> partitions, CancellationToken generation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(generation, core.Stopping);
        CancellationToken stop = either.Token;
        try
        {
            List<HeldPartition>[] topics =
                [.. partitions.GroupBy(static h => h.Id.Topic, StringComparer.Ordinal).Select(static t => t.ToList())];
            foreach (List<HeldPartition> topic in topics)
            {
                // Fetch the leaders while the coordinator looks up the offsets.
                _ = PrefetchMetadataAsync(topic[0].Id.Topic, stop);
            }

            var committed = new Dictionary<TopicPartition, CommittedOffset>();
            await RetryAsync(partitions, async () => committed = await FetchCommittedAsync(partitions, stop).ConfigureAwait(false), stop)
                .ConfigureAwait(false);
            await Task.WhenAll(topics.Select(t => RetryAsync(t, () => BeginTopicAsync(t, committed, stop), stop))).ConfigureAwait(false);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // Lost, or disposed of.
        }
        catch (Exception e)
        {
            lock (_lock)
            {
                _failed.Add(([.. partitions.Where(NeedsPosition)], generation));
                _hasFailed = true;
            }

            core.Fail(e);
        }
    }

    /// <summary>Runs an attempt, and retries retriable errors with backoff while any partition still needs a position.</summary>
    private async Task RetryAsync(IReadOnlyList<HeldPartition> partitions, Func<Task> attempt, CancellationToken stop)
    {
        for (int failed = 1; ; failed++)
        {
            try
            {
                await attempt().ConfigureAwait(false);
                return;
            }
            catch (LogBrokerException e) when (CoordinatorCalls.MayRetry(e) || e.Reason == ErrorCode.UnknownTopicOrPartition)
            {
                TimeSpan wait = core.Calls.Retry.Wait(failed, e.RetryAfter);
                LogEvents.PreparationRepeated(core.Calls.Log, core.Options.GroupId, wait.TotalMilliseconds, e.Message);
                await Task.Delay(wait, core.Calls.Options.TimeProvider, stop).ConfigureAwait(false);
            }

            if (!partitions.Any(NeedsPosition))
            {
                return;
            }
        }
    }

    private async Task PrefetchMetadataAsync(string topic, CancellationToken stop)
    {
        try
        {
            await core.Metadata.GetAsync(topic, stop).ConfigureAwait(false);
        }
        catch (Exception e) when (e is LogBrokerException or OperationCanceledException or ObjectDisposedException)
        {
            // This is only a prefetch. The code that needs the metadata requests it again and reports the error.
        }
    }

    private async Task BeginTopicAsync(
        List<HeldPartition> topic, Dictionary<TopicPartition, CommittedOffset> committed, CancellationToken stop)
    {
        List<HeldPartition> open = topic.FindAll(NeedsPosition);
        if (open.Count == 0)
        {
            return;
        }

        // A topic that was just created, or grew, may take a moment until every node knows it.
        TopicMetadata known = await core.Metadata.GetAsync(open[0].Id.Topic, stop).ConfigureAwait(false);
        int last = open.Max(static h => h.Id.Partition);
        if (last >= known.Partitions.Count)
        {
            known = await core.Metadata.RefreshAsync(known.Name, stop, useOtherServer: true).ConfigureAwait(false);
            OffsetFinder.CheckPartition(known, last);
        }

        foreach (HeldPartition held in open)
        {
            if (committed.TryGetValue(held.Id, out CommittedOffset? commit) && commit.Offset >= 0)
            {
                core.Partitions.SetStartPosition(held, commit.Offset, commit.Offset, commit.Metadata);
            }
        }

        List<HeldPartition> fresh = open.FindAll(h => committed.GetValueOrDefault(h.Id) is not { Offset: >= 0 });
        await BeginByResetAsync(fresh, committed, stop).ConfigureAwait(false);
    }

    private static bool NeedsPosition(HeldPartition held) => held is { IsResolved: false, IsRevoked: false, IsLost: false };

    private async Task<Dictionary<TopicPartition, CommittedOffset>> FetchCommittedAsync(
        IReadOnlyList<HeldPartition> open, CancellationToken cancellation)
    {
        var committed = new Dictionary<TopicPartition, CommittedOffset>();
        foreach (HeldPartition[] some in open.Chunk(CoordinatorCalls.OffsetsPerRequestMax))
        {
            var request = new FetchCommittedRequest { Group = core.Options.GroupId };
            request.Partitions.Add(some.GroupBy(static h => h.Id.Topic, StringComparer.Ordinal).Select(static t => new AssignedPartitions
            {
                Topic = t.Key,
                Partitions = { t.Select(static h => h.Id.Partition) },
            }));
            FetchCommittedResponse response = await core.Coordinator.ReadAsync(
                GroupMethods.FetchCommitted, () => request, core.Calls.Options.RequestTimeout, cancellation).ConfigureAwait(false);
            foreach (CommittedOffset offset in response.Offsets.Where(CommittedPositions.IsUsable))
            {
                committed[new TopicPartition(offset.Topic, offset.Partition)] = offset;
                if (offset.LostOffset > 0)
                {
                    LogEvents.TailLost(core.Calls.Log, offset.Topic, offset.Partition, offset.Offset, offset.LostOffset);
                }
            }
        }

        return committed;
    }

    /// <summary>Starts partitions that have no committed offset, or only a logical one.</summary>
    private async Task BeginByResetAsync(
        List<HeldPartition> fresh, Dictionary<TopicPartition, CommittedOffset> committed, CancellationToken cancellation)
    {
        // A seek also sets the start position.
        foreach (HeldPartition started in fresh.FindAll(static h => h.IsStarted))
        {
            core.Partitions.SetStartPosition(started, started.Position, -1);
        }

        fresh.RemoveAll(static h => h.IsResolved);
        if (fresh.Count == 0)
        {
            return;
        }

        if (core.Options.AutoOffsetReset == AutoOffsetReset.None && fresh.Find(h => !committed.ContainsKey(h.Id)) is { } without)
        {
            throw NoCommittedOffset(without.Id);
        }

        Position reset = core.Options.AutoOffsetReset == AutoOffsetReset.Latest ? Position.End : Position.Start;
        Position StartOf(TopicPartition id) =>
            committed.TryGetValue(id, out CommittedOffset? logical) ? CommittedPositions.OfLogical(logical.Offset) : reset;
        IReadOnlyList<ListedOffset> listed = await new OffsetFinder(core.Calls, core.Metadata) { Isolation = core.Options.Read.Isolation }
            .ListAsync([.. fresh.Select(h => (h.Id, StartOf(h.Id)))], cancellation).ConfigureAwait(false);
        for (int i = 0; i < fresh.Count; i++)
        {
            core.Partitions.SetStartPosition(fresh[i], listed[i].Offset, -1);
        }
    }

    private LogBrokerException NoCommittedOffset(TopicPartition id) => new(
        ErrorCode.OffsetOutOfRange,
        $"group {ShownValue.Of(core.Options.GroupId)} has committed nothing for {id}, and {nameof(ConsumerOptions.AutoOffsetReset)} is "
        + $"{nameof(AutoOffsetReset.None)}: seek, or set an offset with: logbroker group reset {core.Options.GroupId} --to start")
    {
        Topic = id.Topic,
        Partition = id.Partition,
    };
}
