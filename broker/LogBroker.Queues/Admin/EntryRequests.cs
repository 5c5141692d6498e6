using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>Lists and redrives the records of a queue on their partition's leader. Call from any thread.</summary>
internal sealed class EntryRequests(QueueNode node, QueueWorkers workers)
{
    public const int EntriesMax = 10_000;

    public void List(PartitionReplica replica, QueuePeerRequest request, Action<QueuePeerResponse> respond) =>
        ReplicaQueues.Inspect(replica, request.Queue, found =>
        {
            if (!found.IsOk || found.Value.Machine?.State is not { } state)
            {
                respond(QueueCalls.ResponseOf(found.Error ?? new BrokerError(ErrorCode.Busy, found.Value.Monitor.Describe().Detail)));
                return;
            }

            Dictionary<Holder, string> ids = workers.Of(request.Queue).ToDictionary(worker => worker.Holder, worker => worker.Identity.Id);
            IEnumerable<long> offsets = state.Entries.OffsetsFrom(request.ListEntries.From).Take(request.ListEntries.EntriesMax);
            respond(new QueuePeerResponse { Entries = { offsets.Select(offset => EntryOf(state, offset, ids)) } });
        });

    /// <summary>Reads the keys of the records outside the loop, and then makes them ready again (Q19).</summary>
    public void Redrive(PartitionReplica replica, QueuePeerRequest request, Action<QueuePeerResponse> respond)
    {
        string queue = request.Queue;
        QueueConfig config = QueueConfig.Of(node.Cluster.Queues.Find(queue));
        long[] offsets = [.. request.Redrive.Offsets];
        replica.Context.Env.Threads.Start(async () =>
        {
            Result<Dictionary<long, ScannedRecord>> read = await Find(replica, config, offsets);
            ReplicaQueues.Post(replica, queue, found => Submit(found, read));
        });

        void Submit(Result<QueuePartition> found, Result<Dictionary<long, ScannedRecord>> read)
        {
            if ((found.Error ?? read.Error) is { } error)
            {
                respond(QueueCalls.ResponseOf(error));
                return;
            }

            var response = new QueuePeerResponse();
            found.Value.Submit(
                machine => TryRedrive(machine, offsets, read.Value, response),
                failure => respond(failure is null ? response : QueueCalls.ResponseOf(failure with { Code = ErrorCode.OutcomeUnknown })));
        }
    }

    private static bool TryRedrive(
        QueueMachine machine, long[] offsets, Dictionary<long, ScannedRecord> records, QueuePeerResponse response)
    {
        // The caller may have read a dead letter whose acknowledgement has not arrived here. "Not finished" would make it skip the record.
        if (response.Outcomes.Count == 0 && machine.State.Head.Plan?.Offsets.Intersect(offsets).Any() == true)
        {
            response.ErrorCode = (int)ErrorCode.Busy;
            response.ErrorMessage = "these records' dead letters are being written; try again";
            return true;
        }

        foreach (long offset in offsets.Skip(response.Outcomes.Count).TakeWhile(_ => !machine.State.IsWriteFull))
        {
            RedriveOutcome outcome;
            if (records.TryGetValue(offset, out ScannedRecord record))
            {
                outcome = machine.Cursor.Redrive(record, machine.NowMs);
            }
            else
            {
                outcome = offset >= machine.State.Head.Cursor ? RedriveOutcome.NotFinished : RedriveOutcome.Gone;
            }

            response.Outcomes.Add((int)outcome);
        }

        return response.Outcomes.Count == offsets.Length;
    }

    private async Task<Result<Dictionary<long, ScannedRecord>>> Find(PartitionReplica replica, QueueConfig config, long[] offsets)
    {
        if (config.ReadsCommitted && offsets.Any(offset => offset >= replica.Context.Stable.UnindexedFrom.Value
            && offset < replica.Log.Bounds.HighWatermark.Value))
        {
            return PartitionErrors.NotYetServing(replica.Name); // it is not known yet which of the records are aborted
        }

        var wanted = new SortedSet<long>(offsets);
        var found = new Dictionary<long, ScannedRecord>();
        long end = RecordScan.EndOf(replica, config);
        long next = 0;
        BrokerError? failure = await SliceReads.RunEach(replica, wanted, isNeeded: offset => offset >= next && offset < end, Scan);
        return failure is null ? found : failure;

        BrokerError? Scan(long offset)
        {
            using RecordScan scan = new RecordScan(config, offset, node.Settings.ScanRecordsMax).Run(replica, end, bytesMax: 1);
            if (scan.Error is { Code: not ErrorCode.OffsetOutOfRange } error)
            {
                return error;
            }

            next = scan.Next;
            foreach (ScannedRecord record in scan.Records.ToArray().Where(record => wanted.Contains(record.Offset)))
            {
                found[record.Offset] = record;
            }

            return null;
        }
    }

    private QueuePeerResponse.Types.Entry EntryOf(QueueState state, long offset, Dictionary<Holder, string> workerIds)
    {
        QueueEntry entry = state.Entries[offset];
        bool isHeld = state.Locks.TryGet(offset, out RecordLock held);
        return new()
        {
            Offset = offset,
            State = (int)entry.State,
            Failures = entry.Failures,
            DueMs = entry.State switch
            {
                QueueEntryState.Scheduled or QueueEntryState.BackingOff => entry.DueMs,
                _ when isHeld && held.IsStarted => node.Self.WallClockMs + held.EndMs - node.Self.MonotonicMs,
                _ => 0,
            },
            Worker = isHeld ? workerIds.GetValueOrDefault(held.Holder, "") : "",
        };
    }
}
