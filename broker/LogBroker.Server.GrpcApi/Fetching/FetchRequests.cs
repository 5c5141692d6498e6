using System.Globalization;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>Validates the requests of the fetch calls, and fills in their defaults. Pure.</summary>
internal static class FetchRequests
{
    /// <summary>Returns the first field that is invalid, or null.</summary>
    public static BrokerError? Check(FetchRequest request)
    {
        if (request.Partitions.Count == 0)
        {
            return RequestErrors.Invalid("partitions", "(empty)", "must name at least one");
        }

        BrokerError? error = RequestErrors.TooMany("partitions", request.Partitions.Count, Limits.PartitionsPerFetchMax)
            ?? CheckLimits(request.MinBytes, request.MaxBytes, request.MaxWaitMs);
        for (int i = 0; error is null && i < request.Partitions.Count; i++)
        {
            error = Check(request.Partitions[i], "partitions", i);
        }

        return error;
    }

    /// <inheritdoc cref="Check(FetchRequest)"/>
    public static BrokerError? Check(StreamFetchRequest request, bool isFirst)
    {
        BrokerError? error = RequestErrors.OutOfRange("credit_bytes", request.CreditBytes, 0, int.MaxValue);
        if (request.Options is { } options)
        {
            error ??= isFirst
                ? CheckLimits(options.MinBytes, options.MaxBytes, options.MaxWaitMs)
                : RequestErrors.Invalid("options", "(set)", "may be in the first request only; open another stream to change them");
        }

        for (int i = 0; error is null && i < request.Add.Count; i++)
        {
            error = request.Add[i].From is { } from
                ? Check(from, "add", i)
                : RequestErrors.Invalid(FieldOf("add", i, "from"), "(none)", "must name a topic, a partition and an offset");
        }

        return error;
    }

    public static FetchCommand CommandOf(FetchRequest request, Throttle throttle) => new(
        request.Partitions.Select(ItemOf).ToArray(),
        BytesMinOf(request.MinBytes),
        throttle.CapFetchBytes(BytesMaxOf(request.MaxBytes)),
        request.MaxWaitMs)
    {
        AllowsFollower = request.AllowFollower,
        ReadsUncommitted = request.Isolation == Isolation.Uncommitted,
    };

    public static FetchItem ItemOf(FetchPartition partition) => new(
        new TopicPartition(partition.Topic, partition.Partition),
        new Offset(partition.Offset),
        partition.MaxBytes == 0 ? Limits.FetchPartitionBytesDefault : Math.Min(partition.MaxBytes, Limits.FetchBytesMax),
        new Epoch(partition.LeaderEpoch))
    {
        LastFetchedEpoch = new Epoch(partition.LastFetchedEpoch),
        TopicId = Guid.TryParseExact(partition.TopicId, "N", out Guid id) ? id : Guid.Empty,
    };

    public static int BytesMinOf(int minBytes) => Math.Clamp(minBytes, 1, Limits.FetchBytesMax);

    public static int BytesMaxOf(int maxBytes) => maxBytes == 0 ? Limits.FetchBytesDefault : Math.Min(maxBytes, Limits.FetchBytesMax);

    private static BrokerError? CheckLimits(int minBytes, int maxBytes, int maxWaitMs) =>
        RequestErrors.OutOfRange("min_bytes", minBytes, 0, int.MaxValue)
        ?? RequestErrors.OutOfRange("max_bytes", maxBytes, 0, int.MaxValue)
        ?? RequestErrors.OutOfRange("max_wait_ms", maxWaitMs, 0, Limits.FetchWaitMsMax);

    private static BrokerError? Check(FetchPartition partition, string list, int index) =>
        CheckNotNegative(list, index, "max_bytes", partition.MaxBytes)
        ?? CheckNotNegative(list, index, "leader_epoch", partition.LeaderEpoch)
        ?? (partition.TopicId.Length == 0 || Guid.TryParseExact(partition.TopicId, "N", out _)
            ? null
            : RequestErrors.Invalid(FieldOf(list, index, "topic_id"), ShownValue.Of(partition.TopicId), "is not 32 hex digits"));

    /// <summary>Builds the field name only on error, because every fetch calls this twice per partition.</summary>
    private static BrokerError? CheckNotNegative(string list, int index, string field, int value) =>
        value >= 0 ? null : RequestErrors.OutOfRange(FieldOf(list, index, field), value, 0, int.MaxValue);

    private static string FieldOf(string list, int index, string field) =>
        string.Create(CultureInfo.InvariantCulture, $"{list}[{index}].{field}");
}
