using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>Dispatches incoming messages, after checking their epochs (R1). Rules: docs/internals/replication.md.</summary>
public sealed partial class RaftCore
{
    /// <summary>
    /// A message whose epoch is further ahead than this is ignored: that many elections would take years. The recovery of a partition jumps
    /// further, and so fences the replicas that have not applied it (R59).
    /// </summary>
    public const int EpochJumpMax = 1_000_000;

    /// <summary>Handles a message other than a <see cref="FetchResult"/>. It may be late, repeated or out of order.</summary>
    public void Receive(in RaftSender from, RaftMessage message)
    {
        Invariant.Require(message is not FetchResult);
        if (!CheckEpoch(from, message))
        {
            return;
        }

        switch (message)
        {
            case FetchRequest fetch:
                ReceiveFetch(from, fetch);
                break;
            case VoteRequest request:
                ReceiveVoteRequest(from, request);
                break;
            case VoteResult result:
                ReceiveVoteResult(from, result);
                break;
            case BeginEpoch:
                ReceiveBeginEpoch(from.Node);
                break;
            case EndEpoch end:
                ReceiveEndEpoch(from.Node, end);
                break;
        }
    }

    /// <summary>
    /// R1: adopts a higher epoch, and fences a lower one. False when the message has no other effect. Pre-votes pass, because no replica is
    /// in their epoch yet. So do pre-vote responses, which may come from a voter in an older epoch.
    /// </summary>
    private bool CheckEpoch(in RaftSender from, RaftMessage message)
    {
        if (from.Node == _config.Self || from.Node == NodeId.None || message.Epoch < Epoch.None)
        {
            return false;
        }

        if (IsImplausible(message.Epoch))
        {
            return false;
        }

        if (message is VoteRequest { IsPreVote: true })
        {
            return true;
        }

        if (message.Epoch > Epoch && !MayRaiseEpoch(from.Node, message))
        {
            _leader.OnHigherEpoch(message.Epoch); // R41
            return message is FetchRequest; // R14: the response names the leader
        }

        if (message.Epoch > Epoch)
        {
            bool wasPreVoting = message is VoteResult && _isPreVoting;
            AdoptEpoch(message.Epoch);
            if (wasPreVoting)
            {
                _timer.Shorten(RetryTicks); // its epoch was stale, so it retries the pre-vote soon
            }
        }
        else if (message.Epoch < Epoch && message is not VoteResult { IsPreVote: true })
        {
            Fence(from, message);
            return false;
        }

        return true;
    }

    /// <summary>R35: only a voter, a leader or a candidate can raise the epoch. A learner cannot depose a leader (R41).</summary>
    private bool MayRaiseEpoch(NodeId from, RaftMessage message) =>
        VoterConfig.Contains(from) || from == Leader || message is VoteRequest or BeginEpoch or EndEpoch;

    private bool IsImplausible(Epoch epoch)
    {
        if ((long)epoch.Value - Math.Max(Epoch.Value, _config.RecordedEpoch.Value) <= EpochJumpMax)
        {
            return false;
        }

        ImplausibleEpochs++;
        return true;
    }

    private void Fence(in RaftSender from, RaftMessage message)
    {
        switch (message)
        {
            case FetchRequest fetch when Role != RaftRole.Candidate: // R14: it may lead before the response arrives
                Send(from.Node, NotLeader(from, fetch));
                break;
            case VoteRequest or BeginEpoch or EndEpoch:
                Send(from.Node, new VoteResult(Epoch, message.Epoch, false, false, KnownLeader, from.Directory));
                break;
        }
    }

    /// <summary>R1: a new epoch begins with neither vote nor leader.</summary>
    private void AdoptEpoch(Epoch epoch)
    {
        Invariant.Require(epoch > Epoch);
        EnterEpoch(new HardState(epoch, NodeId.None, default));
        BecomeFollower(NodeId.None);
    }

    private void EnterEpoch(HardState state)
    {
        HardState = state;
        _persistNext = state;
        _outbox.DropUncovered(_persisted);
        _seenLeadershipCheck = 0; // R22: an echo counts in its epoch only
        _isPreVoting = false;
        _goneLeader = NodeId.None;
    }
}
