using System.Diagnostics;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Fetches ahead for one reader. It chooses the server of each partition, with one <see cref="FetchLoop"/> for each server, and moves a
/// partition when its server changes. After a restart or a change of leaders it continues at the same offset. Results come in order per
/// partition. Partitions may be added and removed at any time.
/// </summary>
internal sealed class Fetcher : IAsyncDisposable
{
    /// <summary>The number of consecutive leader redirects before a partition backs off.</summary>
    private const int RedirectsMax = 4;

    /// <summary>How long a partition stays with its leader after a fetch of it has failed.</summary>
    private static readonly TimeSpan LeaderOnlyTime = TimeSpan.FromSeconds(5);

    private readonly PrefetchedItems _items;
    private readonly FetchedPartHandler _handler;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private readonly Dictionary<string, ServerCursors> _byServer = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<Task> _loops = [];

    public Fetcher(BrokerCalls calls, MetadataCache metadata, ReadOptions options)
    {
        Calls = calls;
        Metadata = metadata;
        Options = options;
        _items = new PrefetchedItems(options.PrefetchBytes);
        _handler = new FetchedPartHandler(calls, metadata, options, _items, _stop.Token);
    }

    public BrokerCalls Calls { get; }

    public MetadataCache Metadata { get; }

    public ReadOptions Options { get; }

    /// <summary>Cancelled when the reader is disposed of.</summary>
    public CancellationToken Stopping => _stop.Token;

    public PrefetchedItems Items => _items;

    private TimeProvider Clock => Calls.Options.TimeProvider;

    public static bool IsSameServer(string server, string other) => string.Equals(server, other, StringComparison.OrdinalIgnoreCase);

    /// <summary>Starts fetching these partitions. Those with an empty range end immediately.</summary>
    public void Begin(IEnumerable<PartitionCursor> cursors)
    {
        var open = new List<PartitionCursor>();
        foreach (PartitionCursor cursor in cursors)
        {
            _items.AddEndEvents(cursor, long.MaxValue);
            if (!cursor.IsDone)
            {
                open.Add(cursor);
            }
        }

        Route(open, null);
    }

    /// <summary>Stops fetching a partition. Items that were already fetched may still arrive with this cursor.</summary>
    public void Remove(PartitionCursor cursor) => cursor.IsRemoved = true;

    /// <summary>Wakes the waiting reader with an empty item.</summary>
    public void WakeReader() => _items.WakeReader();

    /// <summary>Releases a part after the caller has returned all its records.</summary>
    public void Release(FetchedPart part) => _items.Release(part);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        Task[] loops;
        lock (_lock)
        {
            loops = [.. _loops];
        }

        await Task.WhenAll(loops).ConfigureAwait(false);
        _items.Close();
    }

    /// <summary>The partitions to fetch, rotated on each call so that none starves; null when none is left.</summary>
    public PartitionCursor[]? Snapshot(string server, ServerCursors assigned, int rotation)
    {
        lock (_lock)
        {
            assigned.RemoveAll(static c => c.IsDone || c.IsRemoved);
            assigned.HasAdded = false;
            if (assigned.Count == 0)
            {
                _byServer.Remove(server);
                return null;
            }

            int count = Math.Min(assigned.Count, Limits.PartitionsPerFetchMax);
            var cursors = new PartitionCursor[count];
            for (int i = 0; i < count; i++)
            {
                cursors[i] = assigned[(int)(((uint)rotation + (uint)i) % (uint)assigned.Count)];
            }

            return cursors;
        }
    }

    /// <summary>Completes when the prefetch buffer has free space.</summary>
    public ValueTask WaitForSpaceAsync() => _items.WaitForSpaceAsync(_stop.Token);

    /// <summary>Builds the request entry for a partition at its next fetch offset.</summary>
    public Protocol.V1.FetchPartition RequestFor(PartitionCursor cursor) => new()
    {
        Topic = cursor.Topic,
        TopicId = cursor.TopicId,
        Partition = cursor.Partition,
        Offset = cursor.FetchOffset,
        LastFetchedEpoch = cursor.LastFetchedEpoch,
        MaxBytes = Options.PartitionMaxBytes,
    };

    /// <summary>All partitions of a server that are still wanted.</summary>
    public PartitionCursor[] CursorsOf(ServerCursors assigned)
    {
        lock (_lock)
        {
            assigned.RemoveAll(static c => c.IsDone || c.IsRemoved);
            return [.. assigned];
        }
    }

    /// <summary>Sets <see cref="ServerCursors.OnAdded"/>, and calls it if a partition was added since the last snapshot.</summary>
    public void SetOnAdded(ServerCursors assigned, Action? onAdded)
    {
        lock (_lock)
        {
            assigned.OnAdded = onAdded;
            if (assigned.HasAdded)
            {
                onAdded?.Invoke();
            }
        }
    }

    /// <summary>True when a different server should serve a partition by now.</summary>
    public bool BelongsElsewhere(PartitionCursor cursor, string server) => ServerOf(cursor) is { } better && !IsSameServer(better, server);

    /// <summary>Moves partitions away from a server that cannot serve them now, after a wait unless another one is known.</summary>
    public void RerouteAfterError(ServerCursors assigned, PartitionCursor[] cursors, LogBrokerException why)
    {
        if (why is ServerUnreachableException { Endpoint: { } server })
        {
            Calls.Servers.MarkUnreachable(server);
        }

        lock (_lock)
        {
            assigned.RemoveAll(cursors.ToHashSet().Contains);
        }

        long leaderOnlyUntil = Clock.GetTimestamp() + (long)(LeaderOnlyTime.TotalSeconds * Clock.TimestampFrequency);
        foreach (PartitionCursor cursor in cursors)
        {
            cursor.LeaderOnlyUntil = leaderOnlyUntil;
        }

        Route([.. cursors], why);
    }

    /// <summary>Reroutes partitions that another server should serve by now. True when there were any.</summary>
    public bool RerouteMoved(string server, ServerCursors assigned)
    {
        List<PartitionCursor>? gone = null;
        lock (_lock)
        {
            foreach (PartitionCursor cursor in assigned)
            {
                if (BelongsElsewhere(cursor, server))
                {
                    (gone ??= []).Add(cursor);
                }
            }

            if (gone is not null)
            {
                assigned.RemoveAll(gone.Contains);
            }
        }

        if (gone is null)
        {
            return false;
        }

        Route(gone, null);
        return true;
    }

    /// <summary>Removes a broken loop. Otherwise restarted partitions would be added to a list that no loop serves.</summary>
    public void FailServer(string server, ServerCursors assigned, LogBrokerException why)
    {
        PartitionCursor[] left;
        lock (_lock)
        {
            if (_byServer.GetValueOrDefault(server) == assigned)
            {
                _byServer.Remove(server);
            }

            left = [.. assigned];
            assigned.Clear();
        }

        foreach (PartitionCursor cursor in left.Where(static c => !c.IsDone))
        {
            _items.Fail(cursor, why);
        }
    }

    /// <summary>Refreshes the leaders of these partitions from a different node than last time.</summary>
    public async Task RefreshAsync(IEnumerable<PartitionCursor> cursors)
    {
        foreach (string topic in cursors.Select(static c => c.Topic).Distinct())
        {
            await Metadata.RefreshAsync(topic, _stop.Token, useOtherServer: true).ConfigureAwait(false);
        }
    }

    private void Route(List<PartitionCursor> cursors, LogBrokerException? why)
    {
        var routing = Task.Run(() => RouteAsync(cursors, why));
        lock (_lock)
        {
            _loops.RemoveAll(static l => l.IsCompleted);
            _loops.Add(routing);
        }
    }

    /// <summary>Gives partitions to the loops of their servers, waiting for leaders if need be. Never fails.</summary>
    private async Task RouteAsync(List<PartitionCursor> cursors, LogBrokerException? why)
    {
        if (cursors is [{ Held: not null }, ..])
        {
            Activity.Current = null; // a member's fetches outlive the call that has resumed its partition
        }

        if (why is { IsRetriable: true, Endpoint: { } left })
        {
            cursors.RemoveAll(c => TryRedirect(c, left));
        }

        while (cursors.RemoveAll(static c => c.IsRemoved) >= 0 && cursors.Count > 0 && !_stop.IsCancellationRequested)
        {
            if (why is null)
            {
                cursors.RemoveAll(TryRoute);
                why = cursors.Count > 0 ? Metadata.NoLeader(cursors[0].Id) : null;
                continue;
            }

            PartitionCursor worst = cursors.MaxBy(static c => c.Failures)!;
            foreach (PartitionCursor cursor in cursors)
            {
                cursor.OnFailure(Clock.GetTimestamp());
            }

            TimeSpan wait = Calls.Retry.Wait(worst.Failures, why.RetryAfter);
            bool isTimedOut = Options.UnreachableTimeout != Timeout.InfiniteTimeSpan
                && Clock.GetElapsedTime(worst.FailingSince) + wait > Options.UnreachableTimeout;
            if (isTimedOut || !why.IsRetriable)
            {
                // A missing topic must not fail the partitions of other topics.
                string? topic = why.Topic;
                bool isTopicError = topic is not null && cursors.Exists(c => c.Topic == topic);
                foreach (PartitionCursor failed in cursors.FindAll(c => !isTopicError || c.Topic == topic))
                {
                    _items.Fail(failed, why);
                }

                cursors.RemoveAll(static c => c.IsDone);
                why = null;
                continue;
            }

            LogEvents.ReadInterrupted(Calls.Log, cursors[0].Topic, why.Endpoint ?? "-", wait.TotalMilliseconds, why.Message);
            why = await WaitAndRefreshAsync(cursors, wait).ConfigureAwait(false);
        }
    }

    private async Task<LogBrokerException?> WaitAndRefreshAsync(List<PartitionCursor> cursors, TimeSpan wait)
    {
        try
        {
            await Task.Delay(wait, Clock, _stop.Token).ConfigureAwait(false);
            await RefreshAsync(cursors).ConfigureAwait(false);
            return null;
        }
        catch (LogBrokerException e)
        {
            return e;
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            return new LogBrokerException(ErrorCode.ShuttingDown, "the reader or its client was disposed of", e);
        }
    }

    /// <summary>Moves a partition without a backoff if its known leader is not the server that failed.</summary>
    private bool TryRedirect(PartitionCursor cursor, string left)
    {
        if (cursor.Redirects >= RedirectsMax || ServerOf(cursor) is not { } server || IsSameServer(server, left))
        {
            return false;
        }

        cursor.Redirects++;
        return TryRoute(cursor);
    }

    private bool TryRoute(PartitionCursor cursor)
    {
        if (ServerOf(cursor) is not { } server)
        {
            return false;
        }

        lock (_lock)
        {
            if (!_byServer.TryGetValue(server, out ServerCursors? assigned))
            {
                _byServer.Add(server, assigned = []);
                var loop = new FetchLoop(this, _handler, server, assigned);
                _loops.Add(Task.Run(loop.RunAsync));
            }

            assigned.Add(cursor);
            assigned.HasAdded = true;
            assigned.OnAdded?.Invoke();
        }

        return true;
    }

    private string? ServerOf(PartitionCursor cursor)
    {
        bool isLeaderOnly = !Options.AllowFollowers || Clock.GetTimestamp() < cursor.LeaderOnlyUntil;
        return (isLeaderOnly
            ? Metadata.LeaderOf(cursor.Topic, cursor.Partition)
            : Metadata.ReplicaOf(cursor.Topic, cursor.Partition))?.Server;
    }
}
