using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>Encodes a <see cref="TransactionState"/> as Kafka's <c>TransactionLog</c>, with extra state in tagged fields. Pure.</summary>
internal static class TransactionRecord
{
    private const short ValueVersion = 1;

    /// <summary>Key version 0, then the transactional id.</summary>
    public static byte[] Key(string id)
    {
        byte[] key = [0, 0, 0, 0, .. Encoding.UTF8.GetBytes(id)];
        BinaryPrimitives.WriteInt16BigEndian(key.AsSpan(2), (short)(key.Length - 4));
        return key;
    }

    /// <param name="state">The state.</param>
    /// <param name="topics">Gives the names that Kafka's tools show. The coordinator itself reads only the ids.</param>
    public static byte[] Value(TransactionState state, TopicCatalog topics) => Versioned.Write(
        new TransactionLogValue
        {
            ProducerId = state.Producer.Value,
            ProducerEpoch = state.Name.Epoch,
            TransactionTimeoutMs = state.TimeoutMs,
            TransactionStatus = (sbyte)state.Phase,
            TransactionPartitions = ByTopic(state.OpenPartitions, topics),
            TransactionLastUpdateTimestampMs = state.UpdatedMs,
            TransactionStartTimestampMs = state.StartMs,
            PreviousProducerId = state.Previous?.Id.Value ?? -1,
            PreviousProducerEpoch = state.Previous?.Epoch ?? -1,
            Number = state.Name.Number,
            IsSingle = state.HasEpochPerTransaction,
            Last = state.Last is { } last ? [Write(last, topics)] : [],
        },
        ValueVersion);

    /// <summary>Parses a value; null if it is unreadable.</summary>
    public static TransactionState? Read(byte[] bytes) => Versioned.Read<TransactionLogValue>(bytes, ValueVersion) is not { } value
        ? null
        : new TransactionState(
            new ProducerId(value.ProducerId), new TransactionName(value.ProducerEpoch, value.Number), value.TransactionTimeoutMs)
        {
            HasEpochPerTransaction = value.IsSingle,
            OpenPartitions = PartitionsOf(value.TransactionPartitions ?? []),
            StartMs = value.TransactionStartTimestampMs,
            UpdatedMs = value.TransactionLastUpdateTimestampMs,
            Previous = value.PreviousProducerId < 0
                ? null
                : new ProducerIdentity(new ProducerId(value.PreviousProducerId), value.PreviousProducerEpoch),
            Last = value.Last is [var last] ? Read(last) : null,
        };

    private static TransactionLogValue.Ended Write(EndedTransaction last, TopicCatalog topics) => new()
    {
        ProducerId = last.Producer.Value,
        Epoch = last.Name.Epoch,
        Number = last.Name.Number,
        Commits = last.Marker.Commits,
        NextEpoch = last.Marker.Next.Epoch,
        NextNumber = last.Marker.Next.Number,
        EndedBy = (sbyte)last.By,
        SuccessorId = last.Successor.Id.Value,
        SuccessorEpoch = last.Successor.Epoch,
        Unmarked = ByTopic(last.AwaitingMarker, topics),
    };

    private static EndedTransaction Read(TransactionLogValue.Ended last) => new(
        new ProducerId(last.ProducerId),
        new TransactionName(last.Epoch, last.Number),
        new Marker(last.Commits, new TransactionName(last.NextEpoch, last.NextNumber)),
        (EndedBy)last.EndedBy,
        new ProducerIdentity(new ProducerId(last.SuccessorId), last.SuccessorEpoch),
        PartitionsOf(last.Unmarked));

    private static TransactionLogValue.PartitionsSchema[] ByTopic(ImmutableHashSet<PartitionId> partitions, TopicCatalog topics) =>
    [
        .. partitions.GroupBy(static p => p.Topic).Select(topic => new TransactionLogValue.PartitionsSchema
        {
            Topic = topics.Find(topic.Key)?.Name ?? "",
            TopicId = topic.Key.Value,
            PartitionIds = [.. topic.Select(static p => p.Index)],
        }),
    ];

    private static ImmutableHashSet<PartitionId> PartitionsOf(TransactionLogValue.PartitionsSchema[] topics) =>
        [.. topics.SelectMany(static topic => topic.PartitionIds.Select(index => new PartitionId(new TopicId(topic.TopicId), index)))];
}
