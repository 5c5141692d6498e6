using LogBroker.Protocol;
using LogBroker.Replication;
using Kind = LogBroker.Protocol.Peer.V1.TransactionFrame.Types.Kind;
using Wire = LogBroker.Protocol.Peer.V1;

namespace LogBroker.Server.Peers;

/// <summary>Converts the peer messages of transactions to and from protobuf, and validates what it reads. Pure.</summary>
internal static class TransactionTranslation
{
    public static Wire.TransactionFrame ToWire(TransactionMessage message)
    {
        Wire.TransactionFrame frame = message switch
        {
            AdmissionRequest m => new()
            {
                Kind = Kind.AdmissionRequest,
                RequestId = m.Id,
                Epoch = m.Epoch,
                TransactionalId = m.Sender.Id,
                AddsPartition = m.Sender.AddsPartitions,
                NeedsLeadershipCheck = m.NeedsLeadershipCheck,
            },
            AdmissionResponse m => WithName(m.Name, new()
            {
                Kind = Kind.AdmissionResponse,
                RequestId = m.Id,
                IsCommitted = m.IsEnlisted,
                Error = (int)(m.Error?.Code ?? ErrorCode.None),
                ErrorMessage = m.Error?.Message ?? "",
            }),
            OutcomeRequest m => new() { Kind = Kind.OutcomeRequest, RequestId = m.Id, Epoch = m.Epoch, Fences = m.Fences },
            OutcomeResponse m => WithName(m.Name, new() { Kind = Kind.OutcomeResponse, RequestId = m.Id, Marker = ToWire(m.Marker) }),
            MarkerRequest m => WithName(m.Name, new() { Kind = Kind.MarkerRequest, Marker = ToWire(m.Marker) }),
            MarkerResponse m => WithName(m.Name, new() { Kind = Kind.MarkerResponse, IsCommitted = m.IsCommitted }),
            _ => new() { Kind = Kind.AbortRequest, Epoch = ((AbortRequest)message).Epoch },
        };
        frame.ProducerId = message.Producer.Value;
        frame.TopicId = PeerTranslation.ToWire(message.Partition.Topic.Value);
        frame.Partition = message.Partition.Index;
        return frame;
    }

    /// <exception cref="Rpc.RpcException">A <see cref="PeerViolation"/>.</exception>
    public static TransactionMessage ToMessage(Wire.TransactionFrame frame)
    {
        var producer = new ProducerId(frame.ProducerId);
        PartitionId partition = PeerTranslation.Partition(frame.TopicId, frame.Partition);
        TransactionName name = NameOf(frame.Epoch, frame.Number);
        Marker? marker = frame.Marker is { } m ? new Marker(m.Commits, NameOf(m.NextEpoch, m.NextNumber)) : null;
        return (producer.IsTransactional ? frame.Kind : Kind.Unspecified) switch
        {
            Kind.AdmissionRequest => new AdmissionRequest(
                producer, partition, frame.RequestId, name.Epoch, new TransactionalSender(frame.TransactionalId, frame.AddsPartition))
            {
                NeedsLeadershipCheck = frame.NeedsLeadershipCheck,
            },
            Kind.AdmissionResponse => new AdmissionResponse(producer, partition, frame.RequestId, name)
            {
                IsEnlisted = frame.IsCommitted,
                Error = frame.Error == 0 ? null : new BrokerError(CodeOf(frame.Error), frame.ErrorMessage),
            },
            Kind.OutcomeRequest => new OutcomeRequest(producer, partition, frame.RequestId, name.Epoch) { Fences = frame.Fences },
            Kind.OutcomeResponse => new OutcomeResponse(producer, partition, frame.RequestId, name, marker),
            Kind.MarkerRequest when marker is not null => new MarkerRequest(producer, partition, name, marker.Value),
            Kind.MarkerResponse => new MarkerResponse(producer, partition, name, frame.IsCommitted),
            Kind.AbortRequest => new AbortRequest(producer, partition, name.Epoch),
            _ => throw PeerViolation.Create($"a transaction message of kind {frame.Kind} for producer id {producer}"),
        };
    }

    public static Wire.CompactionFrame ToWire(CompactionMessage message)
    {
        var frame = new Wire.CompactionFrame
        {
            TopicId = PeerTranslation.ToWire(message.Partition.Topic.Value),
            Partition = message.Partition.Index,
            Round = message.Round,
        };
        if (message is CompactionReport report)
        {
            frame.CleanedUpTo = report.CleanedUpTo.Value;
        }

        return frame;
    }

    /// <exception cref="Rpc.RpcException">A <see cref="PeerViolation"/>.</exception>
    public static CompactionMessage ToMessage(Wire.CompactionFrame frame)
    {
        PartitionId partition = PeerTranslation.Partition(frame.TopicId, frame.Partition);
        return frame.HasCleanedUpTo
            ? new CompactionReport(partition, frame.Round, PeerChecks.Offset(new Offset(frame.CleanedUpTo)))
            : new CompactionQuery(partition, frame.Round);
    }

    private static Wire.TransactionFrame WithName(TransactionName name, Wire.TransactionFrame frame)
    {
        frame.Epoch = name.Epoch;
        frame.Number = name.Number;
        return frame;
    }

    private static Wire.TransactionFrame.Types.Marker? ToWire(Marker? marker) =>
        marker is var (commits, next) ? new() { Commits = commits, NextEpoch = next.Epoch, NextNumber = next.Number } : null;

    private static TransactionName NameOf(int epoch, int number) => epoch is >= 0 and <= short.MaxValue && number >= 0
        ? new TransactionName((short)epoch, number)
        : throw PeerViolation.Create($"transaction {number} of producer epoch {epoch}");

    /// <summary>A newer node may send a reason that this one does not know.</summary>
    private static ErrorCode CodeOf(int reason) =>
        Enum.IsDefined((ErrorCode)reason) ? (ErrorCode)reason : ErrorCode.InvalidTransactionState;
}
