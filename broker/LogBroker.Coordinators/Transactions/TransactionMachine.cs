using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>What a request leads to: a state, which may be the same one; an error; or neither, to wait for the last markers (T5).</summary>
internal readonly record struct Decision(TransactionState? State, BrokerError? Error)
{
    public static Decision Wait => default;

    public static implicit operator Decision(TransactionState state) => new(state, null);

    public static implicit operator Decision(BrokerError error) => new(null, error);
}

/// <summary>
/// The rules of a transactional id. Pure: it decides, and <see cref="TransactionCoordinator"/> stores the result before anyone learns of
/// it.
/// </summary>
/// <param name="id">The transactional id.</param>
/// <param name="state">Its state, or null if it is unknown.</param>
/// <param name="nowMs">The broker's clock.</param>
/// <param name="newProducerId">Returns a producer id that no other transactional id has.</param>
internal readonly struct TransactionMachine(string id, TransactionState? state, long nowMs, Func<ProducerId> newProducerId)
{
    public const int PartitionsMax = 10_000;

    /// <summary>Begins a new epoch, and aborts an open transaction in the same record (T6).</summary>
    public Decision Init(TransactionInit init)
    {
        if (state is null)
        {
            return new TransactionState(newProducerId(), default, init.TimeoutMs) { IsSingle = init.BumpsEpochs };
        }

        if (init.Current is { } current && current != state.Identity)
        {
            return current == state.Previous ? state : TransactionRefusals.Fenced(id, current.Epoch, state);
        }

        if (!state.Open.IsEmpty && !state.AreMarkersDone)
        {
            return Decision.Wait;
        }

        TransactionState next = state.Open.IsEmpty
            ? state.WithNextEpoch(newProducerId)
            : Decide(commits: false, EndedBy.NewProducer, bumpsEpoch: true);
        return next with { TimeoutMs = init.TimeoutMs, IsSingle = init.BumpsEpochs, Previous = init.Current, StartMs = -1 };
    }

    /// <summary>
    /// Adds partitions. A partition cannot tell two transactions of one epoch apart, so the second opens only in a record that says that
    /// the first has all its markers (T5).
    /// </summary>
    public Decision Add(ProducerIdentity producer, IReadOnlyList<PartitionId> partitions)
    {
        if (Check(producer) is { } error)
        {
            return error;
        }

        if (!state!.AreMarkersDone && IsLast(producer))
        {
            return Decision.Wait;
        }

        ImmutableHashSet<PartitionId> open = state.Open.Union(partitions);
        return open.Count == state.Open.Count ? state
            : open.Count > PartitionsMax ? TransactionRefusals.TooManyPartitions(id, PartitionsMax)
            : state with { Open = open, StartMs = state.Open.IsEmpty ? nowMs : state.StartMs, Previous = null };
    }

    /// <summary>Checks that a producer may write to a partition, which is added if its protocol says so (T9).</summary>
    public Decision Admit(ProducerIdentity producer, PartitionId partition, bool addsPartition) =>
        addsPartition ? Add(producer, [partition])
        : Check(producer) is { } error ? error
        : state!.Open.Contains(partition) ? state
        : TransactionRefusals.InvalidState(id, "has no open transaction with this partition; add the partition first");

    /// <summary>Ends the open transaction. A repeat of the last end has the same result, in any version of the protocol (T4).</summary>
    public Decision End(ProducerIdentity producer, TransactionEnd how)
    {
        // With a new epoch, an abort needs no known partition: one may have been admitted by a coordinator that then failed (T10).
        if (producer == state?.Identity && (!state.Open.IsEmpty || how is { Commits: false, BumpsEpoch: true }))
        {
            return state.AreMarkersDone
                ? Decide(how.Commits, EndedBy.Producer, how.BumpsEpoch || state.IsSingle) with { IsSingle = how.BumpsEpoch }
                : Decision.Wait;
        }

        if (IsLast(producer) && (state!.Last!.By == EndedBy.Producer || (state.Last.By == EndedBy.Timeout && how.BumpsEpoch)))
        {
            return state.Last.Marker.Commits == how.Commits ? state
                : state.Last.By == EndedBy.Timeout
                    ? TransactionRefusals.InvalidState(id, "has a transaction that timed out, and was aborted")
                : TransactionRefusals.InvalidState(id, $"has {(how.Commits ? "aborted" : "committed")} its last transaction");
        }

        return Check(producer) ?? TransactionRefusals.InvalidState(id, "has no open transaction");
    }

    /// <summary>Aborts the open transaction, if there is one, and fences its producer (T6).</summary>
    public Decision Abort(EndedBy by) =>
        state is null ? TransactionRefusals.Unknown(id)
        : state.Open.IsEmpty ? state
        : state.AreMarkersDone ? Decide(commits: false, by, bumpsEpoch: true) with { IsSingle = false }
        : Decision.Wait;

    /// <summary>The response to a partition that has a transaction of this producer open, by a committed state (T13).</summary>
    public static OutcomeResponse Outcome(TransactionState? state, OutcomeRequest request)
    {
        (ProducerId producer, PartitionId partition, long id, short epoch) = request;
        if (state?.Last is { } last && (last.Producer, last.Name.Epoch) == (producer, epoch) && last.Unmarked.Contains(partition))
        {
            return new OutcomeResponse(producer, partition, id, last.Name, last.Marker);
        }

        if (state?.Identity != new ProducerIdentity(producer, epoch))
        {
            var over = new TransactionName(epoch, 0);
            return new OutcomeResponse(producer, partition, id, over, new Marker(Commits: false, over.NextEpoch));
        }

        // Outside a single epoch, only a recovery from a lost majority leaves a partition open that the coordinator does not know.
        bool isKnown = state.IsSingle || state.Open.Contains(partition);
        return new OutcomeResponse(producer, partition, id, state.Name, isKnown ? null : new Marker(Commits: false, state.Name));
    }

    private bool IsLast(ProducerIdentity producer) =>
        state?.Last is { } last && producer == new ProducerIdentity(last.Producer, last.Name.Epoch);

    private BrokerError? Check(ProducerIdentity producer) =>
        producer == state?.Identity ? null
        : state is not null && (producer.Id == state.Producer || producer.Id == state.Last?.Producer)
            ? TransactionRefusals.Fenced(id, producer.Epoch, state)
        : TransactionRefusals.OtherProducer(id, producer.Id);

    private TransactionState Decide(bool commits, EndedBy by, bool bumpsEpoch)
    {
        TransactionName name = state!.Name;
        TransactionState next = bumpsEpoch ? state.WithNextEpoch(newProducerId) : state with { Name = name.NextNumber };
        var marker = new Marker(commits, bumpsEpoch ? name.NextEpoch : name.NextNumber);
        return next with
        {
            Open = [],
            Last = new EndedTransaction(state.Producer, name, marker, by, next.Identity, state.Open),
            Previous = bumpsEpoch && by != EndedBy.Operator ? state.Identity : null,
        };
    }
}
