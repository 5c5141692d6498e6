using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <content>Ends transactions: requests their outcomes from the coordinator, appends their markers, and reports the commits.</content>
public sealed partial class TransactionGate
{
    private readonly List<GateProducer> _unreported = [];

    /// <summary>Reports the markers that are committed now.</summary>
    public void OnCommitted()
    {
        if (_unreported.Count > 0)
        {
            _unreported.RemoveAll(TryReportCommit);
        }
    }

    private void AskOutcome(GateProducer producer)
    {
        bool isUrgent = producer.IsInherited || producer.IsHolding;
        producer.AskOutcomeAtMs = StartTimer(isUrgent ? ResendMs : OutcomeIntervalMs);
        if (producer.OutcomeRequestId == 0)
        {
            producer.OutcomeRequestId = ++_lastRequestId;
        }

        router.Send(new OutcomeRequest(producer.Id, partition, producer.OutcomeRequestId, producer.Floor.Epoch)
        {
            Fences = producer.IsFencedAfterLoss,
        });
    }

    private void OnOutcome(GateProducer producer, NodeId from, OutcomeResponse response)
    {
        if (response.Marker is { } marker)
        {
            bool mustAbort = producer.State == FloorState.InheritedAfterAssumedLoss; // T28
            AppendMarker(producer, marker with { Commits = marker.Commits && !mustAbort });
            ReportWhenCommitted(producer, response.Name, from);
        }
        else if (producer.State == FloorState.Inherited)
        {
            producer.Identify(response.Name);
        }
    }

    private void OnMarker(GateProducer producer, NodeId from, MarkerRequest request)
    {
        if (producer.IsInherited && producer.Floor.Epoch == request.Name.Epoch)
        {
            return; // it may be a late marker of an earlier transaction; the response to the outcome request decides
        }

        if (!producer.HasEnded(request.Name))
        {
            bool endsOlderEpoch = producer.HasOpenEpochBefore(request.Name.Epoch); // T12
            AppendMarker(producer, request.Marker with { Commits = request.Marker.Commits && !endsOlderEpoch });
        }

        ReportWhenCommitted(producer, request.Name, from);
    }

    private void AppendMarker(GateProducer producer, Marker marker)
    {
        void OnAppended(long position)
        {
            if (producer.Floor == marker.Next)
            {
                producer.OnMarkerAppended(position);
                ReportAppended(producer);
            }
        }

        void OnOmitted(long position)
        {
            OnAppended(position);
            OnCommitted();
        }

        bool hasWritten = producer.IsOpen;
        producer.End(marker.Next);
        if (hasWritten || !log.TryOmitMarker(OnOmitted))
        {
            log.AppendMarker(producer.Id, marker, OnAppended);
        }

        // A held write of the marker's own epoch may belong to the transaction that has ended, so it must not join the next one.
        bool keepsEpoch = marker.Next.Number > 0;
        Resume(
            producer,
            write => keepsEpoch && write.Epoch == marker.Next.Epoch ? TransactionErrors.NotAdmitted(producer.Id, "it has ended") : null);
    }

    private void ReportWhenCommitted(GateProducer producer, TransactionName name, NodeId coordinator)
    {
        bool isListed = producer.Unreported is not null;
        producer.Unreported = new UnreportedMarker(name, coordinator);
        if (!TryReportCommit(producer))
        {
            ReportAppended(producer);
            if (!isListed)
            {
                _unreported.Add(producer);
            }
        }
    }

    private void ReportAppended(GateProducer producer)
    {
        if (producer.Unreported is { } marker && producer.IsFloorAppended)
        {
            router.Send(marker.Coordinator, new MarkerResponse(producer.Id, partition, marker.Name, IsCommitted: false));
        }
    }

    private bool TryReportCommit(GateProducer producer)
    {
        if (producer.Unreported is { } marker && producer.IsFloorCommitted(log.CommittedPosition))
        {
            producer.Unreported = null;
            router.Send(marker.Coordinator, new MarkerResponse(producer.Id, partition, marker.Name, IsCommitted: true));
        }

        return producer.Unreported is null;
    }
}
