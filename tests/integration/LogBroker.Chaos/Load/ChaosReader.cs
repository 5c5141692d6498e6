using LogBroker.Client;

namespace LogBroker.Chaos;

/// <summary>
/// Consumes the topic through the SDK and records the results in the history. Can be restarted at an offset as a new history process, and
/// paused to simulate a slow consumer.
/// </summary>
internal sealed class ChaosReader(LoadContext context, string name)
{
    private const int PollRecordsMax = 500;

    private readonly Valve _valve = new();
    private readonly long[] _next = new long[context.PartitionsCount];
    private CancellationTokenSource _life = new();
    private long[] _restartAt = new long[context.PartitionsCount];

    public string Name => name;

    /// <summary>Waits until the readers have reached the replicas' high watermarks.</summary>
    public static Task CaughtUpAsync(IReadOnlyList<ChaosReader> readers, IReadOnlyList<ReplicaRead> replicas, TimeSpan deadline)
    {
        var ends = replicas.GroupBy(read => read.Partition).ToDictionary(same => same.Key, same => same.Max(read => read.HighWatermark));
        return Wait.UntilAsync(
            () => readers.All(reader => ends.All(end => reader.NextOf(end.Key) >= end.Value)),
            deadline,
            () => string.Join("; ", readers.SelectMany(reader => ends.Where(end => reader.NextOf(end.Key) < end.Value)
                .Select(end => $"{reader.Name} is at {end.Key}@{reader.NextOf(end.Key)}, the end is {end.Value}"))));
    }

    /// <summary>The offset after the last record received from a partition.</summary>
    public long NextOf(int partition) => Interlocked.Read(ref _next[partition]);

    /// <summary>Stops polling until the reader is released.</summary>
    public void Hold() => _valve.Close();

    public void Release() => _valve.Open();

    /// <summary>Closes the client and starts a new one at these offsets.</summary>
    public void RestartAt(long[] offsets)
    {
        _restartAt = offsets;
        _life.Cancel();
    }

    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            _life = CancellationTokenSource.CreateLinkedTokenSource(stop);
            try
            {
                await using var client = context.NewClient(name);
                // The SDK takes one start position for all partitions, so different offsets need one reader per partition.
                if (_restartAt.All(offset => offset == 0))
                {
                    await FollowAsync(client, [.. Enumerable.Range(0, context.PartitionsCount)], 0, _life.Token);
                }
                else
                {
                    await Task.WhenAll(_restartAt.Select((offset, p) => FollowAsync(client, [p], offset, _life.Token)));
                }
            }
            catch (OperationCanceledException)
            {
                // Stopped or restarted.
            }
        }
    }

    private async Task FollowAsync(LogBrokerClient client, int[] partitions, long offset, CancellationToken cancellation)
    {
        int process = context.Recorder.NewProcess();
        context.Recorder.Mark(
            process, OpAction.Assign, [.. partitions.Select(p => new PlacedRecord(p, offset, RecordValue.Unreadable))]);
        foreach (int partition in partitions)
        {
            Interlocked.Exchange(ref _next[partition], offset);
        }

        var events = client.ReadEventsAsync([context.Topic], Position.At(offset), partitions: partitions, cancellationToken: cancellation);
        var taken = new List<PlacedRecord>();
        bool hasRead = false;
        bool isStandalone = false;
        int invocation = context.Recorder.Invoke(process, OpAction.Poll);
        try
        {
            await using var each = events.GetAsyncEnumerator(cancellation);
            while (true)
            {
                await _valve.PassAsync(cancellation);
                var next = each.MoveNextAsync();
                if (taken.Count > 0 && (!next.IsCompleted || taken.Count >= PollRecordsMax))
                {
                    invocation = TakeOver(process, invocation, taken);
                }

                if (!await next)
                {
                    return;
                }

                hasRead = true;

                if (!Take(each.Current, taken))
                {
                    invocation = TakeOver(process, invocation, taken);
                }
            }
        }
        catch (ServerUnreachableException) when (!hasRead)
        {
            isStandalone = true; // it started while all nodes were down; only a client that has connected keeps waiting
        }
        catch (LogBrokerException e)
        {
            context.AddProblem($"reader {name} failed: {e.Reason} {e.Message}");
        }
        finally
        {
            context.Recorder.Complete(invocation, OpType.Info, [.. taken]);
            context.Recorder.Mark(process, OpAction.Crash);
        }

        if (isStandalone)
        {
            await FollowAsync(client, partitions, offset, cancellation);
        }
    }

    private int TakeOver(int process, int invocation, List<PlacedRecord> taken)
    {
        context.Recorder.Complete(invocation, OpType.Ok, [.. taken]);
        foreach (var record in taken)
        {
            Interlocked.Exchange(ref _next[record.Partition], record.Offset + 1);
        }

        taken.Clear();
        return context.Recorder.Invoke(process, OpAction.Poll);
    }

    // Returns false when the records collected so far form a complete poll.
    private bool Take(in ReadEvent read, List<PlacedRecord> taken)
    {
        switch (read.Kind)
        {
            case ReadEventKind.Record:
                taken.Add(new PlacedRecord(read.Partition, read.Offset, ValueCoding.Decode(read.Record.Key, read.Record.Value)));
                return true;
            case ReadEventKind.CaughtUp:
                return false;
            default:
                context.AddProblem($"reader {name} was told {read.Kind} at {read.Partition}@{read.Offset}, from {read.PreviousOffset}");
                return true;
        }
    }
}
