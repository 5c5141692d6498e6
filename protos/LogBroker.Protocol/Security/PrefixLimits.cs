using System.Globalization;
using LogBroker.Protocol.V1;

namespace LogBroker.Protocol;

/// <summary>The limits of the topics whose names begin with a prefix. Null is no limit. Internal topics are exempt.</summary>
/// <param name="Prefix">The beginning of the names, or <see cref="AllTopics"/>.</param>
public sealed record PrefixLimits(string Prefix)
{
    /// <summary>The prefix that matches every topic.</summary>
    public const string AllTopics = "*";

    /// <summary>The most partitions that these topics may have together.</summary>
    public int? PartitionsMax { get; init; }

    /// <summary>Producers are refused while these topics store more. Each partition counts once, without the archive.</summary>
    public long? BytesMax { get; init; }

    /// <summary>The fewest replicas that a partition may have.</summary>
    public int? ReplicasMin { get; init; }

    /// <summary>False forbids <c>durability=memory</c>.</summary>
    public bool AllowsMemoryDurability { get; init; } = true;

    /// <summary>True if it limits nothing.</summary>
    public bool IsEmpty => this == new PrefixLimits(Prefix);

    /// <summary>Reads the form of the API and of the metadata log.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static PrefixLimits FromMessage(PrefixLimitsInfo message) => new(message.Prefix)
    {
        PartitionsMax = message.HasPartitionsMax ? message.PartitionsMax : null,
        BytesMax = message.HasBytesMax ? message.BytesMax : null,
        ReplicasMin = message.HasReplicasMin ? message.ReplicasMin : null,
        AllowsMemoryDurability = !message.ForbidsMemoryDurability,
    };

    /// <summary>Returns the form of the API and of the metadata log.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public PrefixLimitsInfo ToMessage()
    {
        var message = new PrefixLimitsInfo { Prefix = Prefix, ForbidsMemoryDurability = !AllowsMemoryDurability };
        if (PartitionsMax is { } partitions)
        {
            message.PartitionsMax = partitions;
        }

        if (BytesMax is { } bytes)
        {
            message.BytesMax = bytes;
        }

        if (ReplicasMin is { } replicas)
        {
            message.ReplicasMin = replicas;
        }

        return message;
    }

    /// <summary>True if the limits apply to a topic.</summary>
    public bool Matches(string topic) =>
        (Prefix == AllTopics || topic.StartsWith(Prefix, StringComparison.Ordinal)) && !TopicName.IsInternal(topic);

    /// <summary>The prefix and its limits, as <c>logbroker limit set</c> takes them.</summary>
    public override string ToString()
    {
        string?[] words =
        [
            Prefix,
            PartitionsMax is { } partitions ? string.Create(CultureInfo.InvariantCulture, $"partitions={partitions}") : null,
            BytesMax is { } bytes ? $"bytes={HumanUnits.OfBytes(bytes)}" : null,
            ReplicasMin is { } replicas ? string.Create(CultureInfo.InvariantCulture, $"min-replicas={replicas}") : null,
            AllowsMemoryDurability ? null : "allow-memory=false",
        ];
        return string.Join(' ', words.OfType<string>());
    }
}
