using LogBroker.Protocol;
using LogBroker.Raft;

namespace LogBroker.Cluster;

/// <summary>
/// The leaderships of one replica, from a won election to the loss of office: the row that begins the epoch is appended, and when a
/// majority has it, what earlier leaders committed is known and this replica serves. When it leads no more, another leader may cut what it
/// appended: its parts forget what may go, and whoever waits is answered. A leader that renews its epoch stays in office and serves
/// on: only new batches wait, until its next row is in the log (R33). Owned by the partition's loop.
/// </summary>
internal sealed class Leadership(
    ReplicaContext replica,
    ReplicaProducers producers,
    AppendConditions conditions,
    ReplicaReads reads,
    ReplicaAnswers answers,
    ReplicaTable table,
    ReplicaLogStart logStart,
    LeaderDistance distance)
{
    private readonly TaskCompletionSource _served = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private EpochRow? _rowToAppend; // waits while the disk is full
    private bool _isDeletingFirst; // serves once it has deleted what a majority has deleted

    /// <summary>Completes when the replica serves for the first time, or has said in its view why it does not.</summary>
    public Task Served => _served.Task;

    public HandOver HandOver { get; } = new(replica);

    public ProgressWatch Progress { get; } = new(replica);

    /// <summary>True when time may change something here.</summary>
    public bool NeedsTick => HandOver.HasDeadline || _isDeletingFirst;

    /// <summary>True while batches are to wait in the queue: for a successor, or for the next epoch of this leader.</summary>
    public bool IsHolding() => HandOver.IsHolding()
        || (!replica.Core.MayServe && replica.Core.IsInOffice && replica.View.Serves && replica.Life == ReplicaLife.Running);

    /// <summary>The core won an election: a row begins its epoch.</summary>
    public void Begin(EpochRow row) => _rowToAppend = row;

    /// <summary>Goes on as far as it can: appends the row, and serves when it is known what is committed.</summary>
    public void GoOn()
    {
        if (_rowToAppend is { } row)
        {
            AppendRow(row);
        }

        if (!replica.View.Serves && replica.Core.KnowsHighWatermark && !HandOver.IsUnderWay)
        {
            StartServing();
        }
        else if (replica.View is { Serves: true } view && view.Epoch != replica.Core.Epoch && replica.Core.MayServe)
        {
            replica.Publish(view with { Epoch = replica.Core.Epoch });
        }
    }

    /// <summary>Goes on with a hand-over. A leader whose successor did not get everything in time serves again.</summary>
    /// <param name="carryOut">Carries out what the core decides.</param>
    public void GoOnWithHandOver(Action carryOut)
    {
        bool hasEnded = HandOver.TryEnd(carryOut);
        if (hasEnded && replica.Core.IsLeader && replica.Core.KnowsHighWatermark && replica.Life == ReplicaLife.Running)
        {
            StartServing();
        }
    }

    /// <summary>Says to other threads who leads.</summary>
    public void PublishLeader()
    {
        RaftCore core = replica.Core;
        if (core.IsInOffice && replica.HasServed)
        {
            return; // it renews its epoch, which is shown when its row is there
        }

        if (core.IsLeader && replica.Voters.Count > 1)
        {
            HandOver.HoldUntilServing();
        }

        string detail = core.IsLeader ? "its leader has not reached the start of its epoch yet"
            : core.Leader != NodeId.None ? $"node {core.Leader} leads it"
            : "no leader is known";
        replica.Publish(new ReplicaView(core.Leader, core.Epoch, false, detail));
        reads.Waiters.WakeAll();
    }

    public void Lose()
    {
        _rowToAppend = null;
        producers.NoteLeadershipLost();
        if (replica.HasServed)
        {
            distance.NoteLeadershipLost();
        }

        replica.HasServed = false;
        _isDeletingFirst = false;
        conditions.Forget();
        Progress.Forget();
        answers.FailAll("leadership was lost");
        logStart.NoteLeadershipLost();
    }

    /// <summary>The replica goes: nobody is to wait for it.</summary>
    public void Stop()
    {
        HandOver.End(isDone: false);
        _served.TrySetResult();
    }

    private void AppendRow(EpochRow row)
    {
        BrokerError? error = replica.Log.AppendRow(row.Epoch, replica.Env.WallClockMs, row.Lists);
        if (error is not null)
        {
            SayWhyNot(error); // the row is tried again at the next tick: it was not written, so its epoch is still to begin
            return;
        }

        _rowToAppend = null;
        replica.Core.RowAppended(row);
        replica.PublishLists();
        replica.Env.Metrics.Elections.Add(replica.HasServed ? 0 : 1);
        replica.RequestFlush();
    }

    private void StartServing()
    {
        producers.Commit(replica.Core.HighWatermark);
        table.NoteWhole();
        if (producers.Recover() is { } error)
        {
            SayWhyNot(error);
            return;
        }

        logStart.Follow();
        _isDeletingFirst = logStart.IsBehindOthers;
        if (_isDeletingFirst)
        {
            return; // what a majority has deleted is not shown again; that may take a flush, and each poll comes back here
        }

        replica.HasServed = true;
        distance.OnAllCommitted();
        conditions.Begin();
        replica.Publish(new ReplicaView(replica.Env.Node, replica.Core.Epoch, true, "") { ServesSince = replica.Core.Epoch });
        _served.TrySetResult();
        reads.Waiters.WakeAll();
    }

    private void SayWhyNot(BrokerError error)
    {
        replica.Publish(new ReplicaView(NodeId.None, Epoch.None, false, error.Message));
        _served.TrySetResult();
    }
}
