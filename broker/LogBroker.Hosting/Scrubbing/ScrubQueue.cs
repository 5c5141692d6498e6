namespace LogBroker.Hosting;

/// <summary>
/// The scrubs of one job, in order. A repair reads only its damaged segment, so the scrub of a closed replica waits until that is open
/// again, and the others go on. Not thread-safe.
/// </summary>
internal sealed class ScrubQueue(IEnumerable<ReplicaScrub> scrubs)
{
    private readonly Queue<ReplicaScrub> _left = new(scrubs);
    private readonly List<ReplicaScrub> _begun = [];

    /// <summary>The scrub that has begun last.</summary>
    public ReplicaScrub? Latest { get; private set; }

    /// <summary>Once <see cref="Next"/> has returned null: the scrubs whose replicas are closed.</summary>
    public IReadOnlyList<ReplicaScrub> Waiting => _begun;

    /// <summary>The first scrub that can take a step, or null.</summary>
    public ReplicaScrub? Next()
    {
        ReplicaScrub? next = _begun.Find(scrub => scrub.TryContinue());
        while (next is null && _left.TryDequeue(out ReplicaScrub? scrub))
        {
            _begun.Add(Latest = scrub);
            next = scrub.TryContinue() ? scrub : null;
        }

        _begun.RemoveAll(scrub => scrub.IsDone || scrub.IsGone);
        return next;
    }
}
