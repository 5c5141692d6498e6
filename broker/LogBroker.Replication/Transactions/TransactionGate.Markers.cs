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
        bool isUrgent = producer.IsNumberUnknown || producer.Held.Count > 0;
        producer.AskOutcomeAtMs = WakeAt(self.MonotonicMs + (isUrgent ? ResendMs : OutcomeIntervalMs));
        if (producer.OutcomeRequestId == 0)
        {
            producer.OutcomeRequestId = ++_lastRequestId;
        }

        router.Send(new OutcomeRequest(producer.Id, partition, producer.OutcomeRequestId, producer.Floor.Epoch)
        {
            Fences = producer.Loss != EndLoss.None,
        });
    }

    private void OnOutcome(GateProducer producer, NodeId from, OutcomeResponse response)
    {
        if (response.Marker is { } marker)
        {
            AppendMarker(producer, marker with { Commits = marker.Commits && producer.Loss != EndLoss.Assumed });
            ReportWhenCommitted(producer, response.Name, from);
        }
        else if (producer is { IsNumberUnknown: true, Loss: EndLoss.None })
        {
            producer.Floor = response.Name;
            producer.IsNumberUnknown = false;
        }
    }

    private void OnMarker(GateProducer producer, NodeId from, MarkerRequest request)
    {
        if (producer is { IsOpen: true, IsNumberUnknown: true } && producer.Floor.Epoch == request.Name.Epoch)
        {
            return; // it may be a late marker of an earlier transaction; the response to the outcome request decides
        }

        if (!HasEnded(producer, request.Name))
        {
            bool endsOlderEpoch = producer.IsOpen && producer.Floor.Epoch < request.Name.Epoch;
            AppendMarker(producer, request.Marker with { Commits = request.Marker.Commits && !endsOlderEpoch });
        }

        ReportWhenCommitted(producer, request.Name, from);
    }

    /// <summary>
    /// True if the transaction is before the producer's floor (its oldest transaction that may still write here). Transaction numbers wrap,
    /// so within one epoch the floor counts only once the producer has a write or a marker here.
    /// </summary>
    private static bool HasEnded(GateProducer producer, TransactionName name) =>
        (producer.IsOpen || producer.FloorPosition > 0 || name.Epoch != producer.Floor.Epoch) && name.IsBefore(producer.Floor);

    private void AppendMarker(GateProducer producer, Marker marker)
    {
        bool hasWritten = producer.IsOpen;
        producer.Floor = marker.Next;
        producer.FloorPosition = long.MaxValue;
        producer.IsOpen = false;
        producer.Loss = EndLoss.None;
        producer.IsNumberUnknown = false;
        producer.OutcomeRequestId = 0;
        if (producer.Admission is { } admission && admission.Name.IsBefore(marker.Next))
        {
            producer.Admission = null;
            if (producer.Request == admission.Request)
            {
                producer.Request = null;
            }

            admission.Revoke();
        }

        void OnAppended(long position)
        {
            if (producer.Floor == marker.Next)
            {
                producer.FloorPosition = position;
                ReportAppended(producer);
            }
        }

        if (hasWritten || !log.TryOmitMarker(position => { OnAppended(position); OnCommitted(); }))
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
        producer.Unreported = (name, coordinator);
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
        if (producer.Unreported is var (name, coordinator) && producer.FloorPosition != long.MaxValue)
        {
            router.Send(coordinator, new MarkerResponse(producer.Id, partition, name, IsCommitted: false));
        }
    }

    private bool TryReportCommit(GateProducer producer)
    {
        if (producer.Unreported is var (name, coordinator) && producer.FloorPosition <= log.CommittedPosition)
        {
            producer.Unreported = null;
            router.Send(coordinator, new MarkerResponse(producer.Id, partition, name, IsCommitted: true));
        }

        return producer.Unreported is null;
    }
}
