using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Archive;

/// <summary>A leader's work on the objects of its partition, for one leadership. Rules: docs/internals/archive.md.</summary>
public abstract class LeaderWork(ArchiveNode node, PartitionReplica replica) : RepeatedWork(node, replica.Name.ToString())
{
    private const int DeletionsPerStep = 1_024;
    private const int ParallelDeletions = 16;
    private const int DeletionPauseMs = 5_000;

    private long _deletesAtMs;

    /// <summary>How many of the first objects could not be deleted.</summary>
    private int _skipped;
    private volatile Exception? _deletionFailure;

    public PartitionReplica Replica => replica;

    /// <summary>The epoch in which the leadership began.</summary>
    internal Epoch ServesSince { get; } = replica.View.ServesSince;

    protected LogHistory History { get; } = new(replica);

    protected FirstUpload FirstUpload { get; } = new(node);

    protected bool MayDelete => Node.NowMs >= Volatile.Read(ref _deletesAtMs);

    /// <summary>Describes the partition without waiting. Any thread.</summary>
    public virtual PartitionArchive Status() => new()
    {
        Topic = replica.Topic.Name,
        Partition = replica.Index,
        StartOffset = replica.Context.Start.Value,
        LocalStartOffset = replica.Log.Bounds.LogStart.Value,
        HighWatermark = replica.Log.Bounds.HighWatermark.Value,
        Problem = (Failure ?? _deletionFailure)?.Message ?? "",
        HasOtherHistory = Failure is OtherHistoryException,
    };

    /// <summary>Lists the objects that hold the partition's records now. Any thread.</summary>
    public abstract Task<ObjectChain> ListAgain();

    /// <summary>Lists the objects, and returns those that the log contradicts; null if they fit (A7). Any thread.</summary>
    public virtual Task<OtherHistory?> FindOtherHistory() => Task.FromResult<OtherHistory?>(null);

    /// <summary>True if <see cref="DeleteSome"/> would get through this many objects now.</summary>
    protected bool MayDeleteMoreThan(int objects) => MayDelete && objects - _skipped < DeletionsPerStep;

    /// <summary>Throws unless no other leader had been elected when it was called.</summary>
    protected async Task ConfirmLeadership()
    {
        Task<bool> check = replica.ConfirmLeadership();
        if (!await Waiting.InTime(check, ArchiveRead.WaitMax, Node.Self.Time) || !await check || replica.View.ServesSince != ServesSince)
        {
            throw new ArchiveException($"node {Node.Self.Id} could not confirm that it still leads the partition");
        }
    }

    /// <summary>Throws unless the replica has all changes of its topic that were committed when it was called.</summary>
    protected async Task CatchUpWithMetadata()
    {
        // The result is posted, so that it follows the changes that the node has posted to the replica.
        var check = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        Node.CatchUp(isCurrent => replica.Post(() => check.SetResult(isCurrent)));
        if (!await Waiting.InTime(check.Task, ArchiveRead.WaitMax, Node.Self.Time) || !await check.Task)
        {
            throw new ArchiveException($"node {Node.Self.Id} could not confirm with the controller that its metadata is current");
        }
    }

    /// <summary>
    /// Deletes some of these objects, and returns their keys. A failure pauses deletions, but not uploads, and they go on with the next
    /// objects.
    /// </summary>
    protected async Task<HashSet<string>> DeleteSome(IReadOnlyCollection<string> keys)
    {
        HashSet<string> deleted = [];
        if (!MayDelete)
        {
            return deleted;
        }

        if (_skipped >= keys.Count)
        {
            _skipped = 0;
        }

        foreach (string[] some in keys.Skip(_skipped).Take(DeletionsPerStep).Chunk(ParallelDeletions))
        {
            Exception?[] failures = await Waiting.All([.. some.Select(Node.TryDelete)]);
            deleted.UnionWith(some.Where((_, i) => failures[i] is null));
            if (failures.OfType<Exception>().ToArray() is [var first, ..] failed)
            {
                Volatile.Write(ref _deletesAtMs, Node.NowMs + DeletionPauseMs);
                _deletionFailure = first;
                _skipped += failed.Length;
                Node.Report(replica.Name.ToString(), first);
                return deleted;
            }
        }

        if (_skipped <= 0)
        {
            _deletionFailure = null;
        }

        return deleted;
    }
}
