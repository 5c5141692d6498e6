using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// The result of a request: the next state (possibly unchanged), an error, or neither. Neither means that the request must wait until all
/// partitions have the previous transaction's marker (T5).
/// </summary>
internal readonly record struct Decision(TransactionState? State, BrokerError? Error)
{
    public static Decision Wait => default;

    public static implicit operator Decision(TransactionState state) => new(state, null);

    public static implicit operator Decision(BrokerError error) => new(null, error);
}

/// <summary>
/// The state machine of a transactional id. Pure: it computes the next state, and <see cref="TransactionCoordinator"/> stores that state
/// before it responds. T-numbers are rules in docs/internals/transactions.md.
/// </summary>
/// <param name="id">The transactional id.</param>
/// <param name="state">Its state, or null if it is unknown.</param>
/// <param name="nowMs">The broker's clock.</param>
/// <param name="newProducerId">Returns a producer id that no other transactional id has.</param>
internal readonly struct TransactionMachine(string id, TransactionState? state, long nowMs, Func<ProducerId> newProducerId)
{
    public const int PartitionsMax = 10_000;

    /// <summary>True if a partition is late with the marker of the last transaction, probably because it is offline.</summary>
    public bool IsMarkerOverdue { get; init; }

    /// <summary>Begins a new epoch, and aborts an open transaction in the same record (T6).</summary>
    public Decision Init(TransactionInit init)
    {
        if (state is null)
        {
            return new TransactionState(newProducerId(), default, init.TimeoutMs) { HasEpochPerTransaction = init.BumpsEpochs };
        }

        if (init.Current is { } current && current != state.Identity)
        {
            if (current != state.Previous)
            {
                return TransactionCoordinatorErrors.Fenced(id, current.Epoch, state);
            }

            return state.IsAborting ? Decision.Wait : state;
        }

        if (!state.OpenPartitions.IsEmpty && !state.AreMarkersDone)
        {
            return Decision.Wait;
        }

        TransactionState next = state.OpenPartitions.IsEmpty
            ? state.WithNextEpoch(newProducerId)
            : Decide(commits: false, EndedBy.NewProducer, bumpsEpoch: true);
        return next with { TimeoutMs = init.TimeoutMs, HasEpochPerTransaction = init.BumpsEpochs, Previous = init.Current, StartMs = -1 };
    }

    /// <summary>
    /// Adds partitions. A partition cannot tell two transactions of one epoch apart, so the second transaction opens only once all markers
    /// of the first are committed. The record that opens it stores that fact too (T5). While a marker is overdue, no transaction opens in
    /// a later epoch either, because it could not be committed (T27).
    /// </summary>
    public Decision Add(ProducerIdentity producer, IReadOnlyList<PartitionId> partitions)
    {
        if (IsMarkerOverdue && producer == state?.Identity && state.OpenPartitions.IsEmpty)
        {
            return Decision.Wait;
        }

        return Enlist(producer, partitions);
    }

    /// <summary>Adds partitions even while a marker is overdue. The transaction of a partition that has written needs a timeout.</summary>
    public Decision Enlist(ProducerIdentity producer, IReadOnlyList<PartitionId> partitions)
    {
        if (CheckProducer(producer) is { } error)
        {
            return error;
        }

        if (!state!.AreMarkersDone && OwnsLastTransaction(producer))
        {
            return Decision.Wait;
        }

        ImmutableHashSet<PartitionId> open = state.OpenPartitions.Union(partitions);
        if (open.Count == state.OpenPartitions.Count)
        {
            return state;
        }

        if (open.Count > PartitionsMax)
        {
            return TransactionCoordinatorErrors.TooManyPartitions(id, PartitionsMax);
        }

        return state with { OpenPartitions = open, StartMs = state.OpenPartitions.IsEmpty ? nowMs : state.StartMs, Previous = null };
    }

    /// <summary>Checks that a producer may write to a partition. Some protocol versions add the partition implicitly (T9).</summary>
    public Decision Admit(ProducerIdentity producer, PartitionId partition, bool addsPartition)
    {
        if (addsPartition)
        {
            return Add(producer, [partition]);
        }

        if (CheckProducer(producer) is { } error)
        {
            return error;
        }

        return state!.OpenPartitions.Contains(partition)
            ? state
            : TransactionCoordinatorErrors.InvalidState(id, "has no open transaction with this partition; add the partition first");
    }

    /// <summary>Ends the open transaction. Repeating the last commit or abort gives the same result in any protocol version (T4).</summary>
    public Decision End(ProducerIdentity producer, TransactionEnd how)
    {
        if (state is { IsAborting: true } && producer == state.Previous)
        {
            return Decision.Wait;
        }

        // An abort that bumps the epoch is accepted even if no partition is recorded: an earlier coordinator may have let a partition write
        // and failed before it recorded that (T10).
        if (producer == state?.Identity && (!state.OpenPartitions.IsEmpty || how is { Commits: false, BumpsEpoch: true }))
        {
            bool bumpsEpoch = how.BumpsEpoch || state.HasEpochPerTransaction;
            return state.AreMarkersDone
                ? Decide(how.Commits, EndedBy.Producer, bumpsEpoch) with { HasEpochPerTransaction = how.BumpsEpoch }
                : Decision.Wait;
        }

        if (OwnsLastTransaction(producer) && (state!.Last!.By == EndedBy.Producer || (state.Last.By == EndedBy.Timeout && how.BumpsEpoch)))
        {
            if (state.Last.Marker.Commits == how.Commits)
            {
                return state;
            }

            return state.Last.By == EndedBy.Timeout
                ? TransactionCoordinatorErrors.InvalidState(id, "has a transaction that timed out, and was aborted")
                : TransactionCoordinatorErrors.InvalidState(id, $"has {(how.Commits ? "aborted" : "committed")} its last transaction");
        }

        return CheckProducer(producer) ?? TransactionCoordinatorErrors.InvalidState(id, "has no open transaction");
    }

    /// <summary>
    /// Aborts the open transaction, if there is one, and fences its producer (T6). The record holds one decision, so while the previous
    /// transaction lacks a marker, only the epoch changes. That is enough for the partitions that ask for the outcome (T27).
    /// </summary>
    public Decision Abort(EndedBy by)
    {
        if (state is null)
        {
            return TransactionCoordinatorErrors.Unknown(id);
        }

        if (state.OpenPartitions.IsEmpty || state.IsAborting)
        {
            return state;
        }

        if (!state.AreMarkersDone)
        {
            return state.WithNextEpoch(newProducerId) with { Previous = state.Identity, HasEpochPerTransaction = false };
        }

        return Decide(commits: false, by, bumpsEpoch: true) with { HasEpochPerTransaction = false };
    }

    /// <summary>Ends a producer's epoch, unless that is over, and aborts its open transaction (T28).</summary>
    public Decision Fence(ProducerIdentity producer)
    {
        if (state is null)
        {
            return TransactionCoordinatorErrors.Unknown(id);
        }

        if (producer != state.Identity)
        {
            return state;
        }

        return state.OpenPartitions.IsEmpty
            ? state.WithNextEpoch(newProducerId) with { Previous = null, HasEpochPerTransaction = false }
            : Abort(EndedBy.Operator);
    }

    /// <summary>
    /// Returns the state with which an id continues after the coordinator's log may have lost its end (T28). The open transaction may have
    /// been aborted there. Later epochs may have been used too, and only a new producer id keeps their transactions apart from new ones.
    /// </summary>
    public TransactionState AfterLoss(EndLoss loss)
    {
        TransactionState aborted = Abort(EndedBy.Operator).State!;
        return loss == EndLoss.Assumed ? aborted with { Producer = newProducerId(), Name = default } : aborted;
    }

    /// <summary>Builds the response to a partition that requests its open transaction's outcome, from committed state (T13).</summary>
    public static OutcomeResponse Outcome(TransactionState? state, OutcomeRequest request)
    {
        (ProducerId producer, PartitionId partition, long id, short epoch) = request;
        if (state?.Last is { } last && (last.Producer, last.Name.Epoch) == (producer, epoch) && last.AwaitingMarker.Contains(partition))
        {
            return new OutcomeResponse(producer, partition, id, last.Name, last.Marker);
        }

        if (state?.Identity != new ProducerIdentity(producer, epoch))
        {
            var ended = new TransactionName(epoch, 0);
            return new OutcomeResponse(producer, partition, id, ended, new Marker(Commits: false, ended.NextEpoch));
        }

        // If transactions share an epoch, partitions are recorded before they write, so only a recovery from a lost majority can leave the
        // transaction open in a partition that the coordinator does not know.
        bool isKnown = state.HasEpochPerTransaction || state.OpenPartitions.Contains(partition);
        return new OutcomeResponse(producer, partition, id, state.Name, isKnown ? null : new Marker(Commits: false, state.Name));
    }

    private bool OwnsLastTransaction(ProducerIdentity producer) =>
        state?.Last is { } last && producer == new ProducerIdentity(last.Producer, last.Name.Epoch);

    private BrokerError? CheckProducer(ProducerIdentity producer)
    {
        if (producer == state?.Identity)
        {
            return null;
        }

        return state is not null && (producer.Id == state.Producer || producer.Id == state.Last?.Producer)
            ? TransactionCoordinatorErrors.Fenced(id, producer.Epoch, state)
            : TransactionCoordinatorErrors.OtherProducer(id, producer.Id);
    }

    private TransactionState Decide(bool commits, EndedBy by, bool bumpsEpoch)
    {
        TransactionName name = state!.Name;
        TransactionState next = bumpsEpoch ? state.WithNextEpoch(newProducerId) : state with { Name = name.NextNumber };
        var marker = new Marker(commits, bumpsEpoch ? name.NextEpoch : name.NextNumber);
        return next with
        {
            OpenPartitions = [],
            Last = new EndedTransaction(state.Producer, name, marker, by, next.Identity, state.OpenPartitions),
            Previous = bumpsEpoch && by != EndedBy.Operator ? state.Identity : null,
        };
    }
}
