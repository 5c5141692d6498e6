namespace LogBroker.Cluster;

/// <summary>
/// Proofs that a replica leads still. Each is a round that begins after the question: when a majority has echoed it, no other leader had
/// been elected by then (R22). Questions come on any thread; the rest belongs to the partition's loop.
/// </summary>
internal sealed class LeadershipProofs(ReplicaContext replica)
{
    private readonly List<(long Round, TaskCompletionSource<bool> Done)> _waiting = [];

    /// <summary>Completes with true when this replica is proven to lead, with false when it does not lead or ceases to.</summary>
    public Task<bool> Ask()
    {
        var done = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Turns.Post(() =>
        {
            bool leads = replica.Core.MayServe || (replica.Core.IsInOffice && replica.HasServed); // R33: also while it renews its epoch
            if (replica.Life == ReplicaLife.Stopped || !leads)
            {
                done.SetResult(false);
            }
            else if (replica.Voters.Count == 1)
            {
                done.SetResult(true);
            }
            else
            {
                _waiting.Add((replica.Core.BeginRound(), done));
            }
        });
        return done.Task;
    }

    /// <summary>Answers what can be answered.</summary>
    public void Answer()
    {
        for (int i = 0; i < _waiting.Count; i++)
        {
            (long round, TaskCompletionSource<bool> done) = _waiting[i];
            bool holds = replica.Core.IsInOffice && replica.Life != ReplicaLife.Stopped;
            if (!holds || replica.Core.ConfirmedRound >= round)
            {
                done.SetResult(holds);
                _waiting.RemoveAt(i--);
            }
        }
    }
}
