using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using Wire = LogBroker.Protocol.Peer.V1;
using WireMove = LogBroker.Protocol.Peer.V1.LoadsResponse.Types.Move;

namespace LogBroker.Server.Peers;

/// <summary>Converts reassignment messages to and from protobuf, and validates what it reads. Pure.</summary>
internal static class MoveTranslation
{
    public static Wire.VotersReport ToWire(VotersReport report) => new()
    {
        Outcomes =
        {
            report.Outcomes.Select(o => new Wire.VotersReport.Types.Outcome
            {
                TopicId = PeerTranslation.ToWire(o.Partition.Topic.Value),
                Partition = o.Partition.Index,
                Epoch = o.Settled.Epoch.Value,
                Nodes = { o.Settled.Voters.Nodes.Select(n => n.Value) },
                ReassignmentId = o.Settled.Voters.ReassignmentId,
            }),
        },
    };

    public static VotersReport ToMessage(Wire.VotersReport report) => new(
    [
        .. PeerChecks.AtMost(report.Outcomes, "outcomes", VotersReport.OutcomesMax).Select(o => new ReportedVoters(
            PeerTranslation.Partition(o.TopicId, o.Partition),
            new SettledVoters(
                PeerChecks.Epoch(o.Epoch), new ReplicaAssignment(VotersOf(o.Nodes), PeerChecks.ReassignmentId(o.ReassignmentId))))),
    ]);

    public static Wire.LoadsResponse ToWire(LoadsReport report)
    {
        var wire = new Wire.LoadsResponse { Round = report.Round, Last = report.IsLast, Loads = { report.Loads.Select(ToWire) } };
        if (report.SpareBytes is { } spareBytes)
        {
            wire.SpareBytes = spareBytes;
        }

        return wire;
    }

    public static LoadsReport ToMessage(Wire.LoadsResponse report) => new(
        report.Round,
        [.. PeerChecks.AtMost(report.Loads, "loads", LoadsReport.LoadsMax).Select(ToLoad)],
        report.Last)
    {
        SpareBytes = report.HasSpareBytes ? Math.Max(-1, report.SpareBytes) : null,
    };

    private static Wire.LoadsResponse.Types.Load ToWire(PartitionLoad load) => new()
    {
        TopicId = PeerTranslation.ToWire(load.Partition.Topic.Value),
        Partition = load.Partition.Index,
        Bytes = load.Bytes,
        InSync = load.IsInSync,
        Empty = load.IsEmpty,
        Move = load.Move is { } move ? ToWire(move) : null,
    };

    private static PartitionLoad ToLoad(Wire.LoadsResponse.Types.Load load) => new(
        PeerTranslation.Partition(load.TopicId, load.Partition),
        Math.Max(0, load.Bytes),
        load.InSync,
        load.Move is null ? null : ToMove(load.Move))
    {
        IsEmpty = load.Empty,
    };

    private static NodeId[] VotersOf(IReadOnlyCollection<int> nodes) => nodes.Count > 0 && nodes.Distinct().Count() == nodes.Count
        ? [.. PeerChecks.AtMost(nodes, "nodes", VoterSets.NodesMax).Select(PeerChecks.RequiredNode)]
        : throw PeerViolation.Create("a voter set that is empty or has a node twice");

    private static WireMove ToWire(MoveProgress move) => new()
    {
        State = (int)move.State,
        Reason = move.Reason[..Math.Min(move.Reason.Length, PeerChecks.TextCharsMax)],
        StateMs = move.StateMs,
        BytesLeft = move.BytesLeft,
        BytesPerSecond = move.BytesPerSecond,
        TimeLeftMs = move.TimeLeftMs,
    };

    /// <summary>Estimates are only displayed, so one that is out of range is clamped instead of closing the link.</summary>
    private static MoveProgress ToMove(WireMove move) => new(
        Enum.IsDefined((MoveState)move.State) ? (MoveState)move.State : MoveState.Waiting,
        PeerChecks.Text(move.Reason, "reason"),
        Math.Max(0, move.StateMs),
        Math.Max(0, move.BytesLeft),
        Math.Max(0, move.BytesPerSecond),
        Math.Max(-1, move.TimeLeftMs));
}
