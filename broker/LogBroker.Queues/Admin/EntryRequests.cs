using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>Lists, redrives and cancels the records of a queue on their partition's leader. Call from any thread.</summary>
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
            QueuePeerRequest.Types.ListEntries list = request.ListEntries;
            IEnumerable<long> cancelled = list.WithCancelled ? state.Cancelled.From(Math.Max(list.From, state.Start)) : [];
            IEnumerable<long> offsets = state.Entries.OffsetsFrom(list.From).Take(list.EntriesMax)
                .Concat(cancelled.Take(list.EntriesMax)).Order().Take(list.EntriesMax);
            respond(new QueuePeerResponse { Entries = { offsets.Select(offset => EntryOf(state, offset, ids)) } });
        });

    /// <summary>Reads the keys of the records outside the loop, and then makes them ready again (Q19).</summary>
    public void Redrive(PartitionReplica replica, QueuePeerRequest request, Action<QueuePeerResponse> respond)
    {
        long[] offsets = [.. request.Redrive.Offsets];
        replica.Context.Env.Threads.Start(async () =>
        {
            Result<FoundRecords> found = await Find(replica, request.Queue, offsets);
            Submit(replica, request.Queue, found.Error, (machine, result) => TryRedrive(machine, offsets, found.Value, result), respond);
        });
    }

    /// <summary>Reads the keys of the records outside the loop, and then cancels them (Q28).</summary>
    public void Cancel(PartitionReplica replica, QueuePeerRequest request, Action<QueuePeerResponse> respond)
    {
        long[] offsets = [.. request.Cancel.Offsets];
        replica.Context.Env.Threads.Start(async () =>
        {
            Result<FoundRecords> found = await Find(replica, request.Queue, offsets);
            bool mayCancel = found.IsOk && offsets.Any(offset => offset < found.Value.HighWatermark);
            BrokerError? error = mayCancel ? await node.Feature.Use() : found.Error;
            Submit(replica, request.Queue, error, (machine, response) => TryCancel(machine, found.Value, response), respond);
        });

        bool TryCancel(QueueMachine machine, FoundRecords found, QueuePeerResponse response)
        {
            foreach (long offset in offsets.Skip(response.Outcomes.Count).TakeWhile(_ => !machine.State.IsWriteFull))
            {
                CancelOutcome outcome = offset < found.HighWatermark
                    ? machine.Cursor.Cancel(offset, found.KeyOf(offset), replica.Log.Epochs.At(new Offset(offset)))
                    : CancelOutcome.NotFound;
                response.Outcomes.Add((int)outcome);
            }

            return response.Outcomes.Count == offsets.Length;
        }
    }

    /// <summary>Applies a change that fills a response, and sends that after the commit. With an error, it only sends the error.</summary>
    private static void Submit(
        PartitionReplica replica, string queue, BrokerError? error, Func<QueueMachine, QueuePeerResponse, bool> tryApply,
        Action<QueuePeerResponse> respond) => ReplicaQueues.PostRequest(replica, queue, respond, partition =>
        {
            if (error is not null)
            {
                respond(QueueCalls.ResponseOf(error));
                return;
            }

            var response = new QueuePeerResponse();
            partition.Submit(
                machine => tryApply(machine, response),
                failure => respond(failure is null ? response : QueueCalls.ResponseOf(failure with { Code = ErrorCode.OutcomeUnknown })));
        });

    private static bool TryRedrive(QueueMachine machine, long[] offsets, FoundRecords found, QueuePeerResponse response)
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
            if (found.Records.TryGetValue(offset, out ScannedRecord record))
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

    private async Task<Result<FoundRecords>> Find(PartitionReplica replica, string queue, long[] offsets)
    {
        if (replica.Context.CheckServesAsLeader(replica.View, Epoch.None) is { } notLeader)
        {
            return notLeader; // a follower's high watermark may lag
        }

        if (offsets.Any(offset => offset >= replica.Log.Bounds.HighWatermark.Value) && !await replica.ConfirmLeadershipInTime())
        {
            return PartitionErrors.NotYetServing(replica.Name); // a newer leader may have these records
        }

        QueueConfig config = QueueConfig.Of(node.Cluster.Queues.Find(queue));
        long highWatermark = replica.Log.Bounds.HighWatermark.Value;
        if (config.ReadsCommitted && offsets.Any(offset => offset >= replica.Context.Stable.UnindexedFrom.Value
            && offset < highWatermark))
        {
            return PartitionErrors.NotYetServing(replica.Name); // it is not known yet which of the records are aborted
        }

        var wanted = new SortedSet<long>(offsets);
        var found = new Dictionary<long, ScannedRecord>();

        // The records of open transactions are found too.
        long next = 0;
        BrokerError? failure = await SliceReads.RunEach(replica, wanted, offset => offset >= next && offset < highWatermark, Scan);
        return failure is null ? new FoundRecords(found, highWatermark) : failure;

        BrokerError? Scan(long offset)
        {
            using RecordScan scan = new RecordScan(config, offset, node.Settings.ScanRecordsMax).Run(replica, highWatermark, bytesMax: 1);
            if (scan.Error is { Code: not ErrorCode.OffsetOutOfRange } error)
            {
                return error;
            }

            next = scan.Next;
            foreach (ScannedRecord record in scan.Records)
            {
                if (wanted.Contains(record.Offset))
                {
                    found[record.Offset] = record;
                }
            }

            return null;
        }
    }

    private QueuePeerResponse.Types.Entry EntryOf(QueueState state, long offset, Dictionary<Holder, string> workerIds)
    {
        QueueEntry entry = state.Entries.Contains(offset) ? state.Entries[offset] : new() { State = QueueEntryState.Cancelled };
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

    /// <summary>The deliverable records among some offsets, and the end of the log in which they were looked up.</summary>
    private sealed record FoundRecords(Dictionary<long, ScannedRecord> Records, long HighWatermark)
    {
        public ulong? KeyOf(long offset) => Records.TryGetValue(offset, out ScannedRecord record) ? record.Key : null;
    }
}
