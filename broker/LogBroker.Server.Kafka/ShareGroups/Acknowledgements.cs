using LogBroker.Kafka;
using LogBroker.Queues;

namespace LogBroker.Server.Kafka;

/// <summary>Translates acknowledgement batches to settlements. Pure.</summary>
/// <param name="IsRenewAck">True if the request announces renewals.</param>
/// <param name="AllowsRenewal">True if the group allows them.</param>
internal readonly record struct Acknowledgements(bool IsRenewAck, bool AllowsRenewal)
{
    /// <summary>By acknowledgement type. Type 0 reports a gap in the log; as in Kafka, it also finishes a record.</summary>
    private static readonly SettleAction[] Actions =
        [SettleAction.Accept, SettleAction.Accept, SettleAction.Release, SettleAction.Reject, SettleAction.Renew];

    /// <summary>Validates a batch, and appends one settlement for each run of offsets with the same type.</summary>
    public AdminError Append(List<Settlement> ranges, long first, long last, ReadOnlySpan<sbyte> types)
    {
        if (first < 0 || last < first || (ranges.Count > 0 && first <= ranges[^1].Last))
        {
            return Invalid($"the acknowledgement of offsets {first} to {last} is out of order; ranges must ascend from 0 without overlap");
        }

        if (types.Length != 1 && types.Length - 1 != last - first)
        {
            return Invalid($"AcknowledgeTypes has {types.Length} entries for offsets {first} to {last}; send one, or one for each offset");
        }

        while (!types.IsEmpty)
        {
            sbyte type = types[0];
            if (Validate(type) is { IsError: true } error)
            {
                return error;
            }

            int run = types.IndexOfAnyExcept(type);
            ranges.Add(new Settlement(first, run < 0 ? last : first + run - 1, Actions[type]));
            types = run < 0 ? [] : types[run..];
            first += run;
        }

        return AdminError.None;
    }

    private AdminError Validate(sbyte type)
    {
        if (type < 0 || type >= Actions.Length)
        {
            return Invalid($"acknowledgement type {type} is none of 0 to {Actions.Length - 1}");
        }

        if (Actions[type] != SettleAction.Renew)
        {
            return AdminError.None;
        }

        if (!IsRenewAck)
        {
            return Invalid("a renewal needs a request of version 2 with IsRenewAck");
        }

        if (AllowsRenewal)
        {
            return AdminError.None;
        }

        return AdminErrors.Create(KafkaError.InvalidRecordState, "the group's share.renew.acknowledge.enable is false");
    }

    private static AdminError Invalid(string message) => AdminErrors.Create(KafkaError.InvalidRequest, message);
}
