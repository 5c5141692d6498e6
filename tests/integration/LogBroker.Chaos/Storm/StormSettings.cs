namespace LogBroker.Chaos;

/// <summary>The settings of a rebalance storm.</summary>
internal sealed record StormSettings
{
    /// <summary>SDK members that alternate between auto-commit and a manual commit after each batch.</summary>
    public static readonly IReadOnlyList<MemberKind> Sdk = [MemberKind.SdkAuto, MemberKind.SdkManual];

    /// <summary>Members of the SDK, and of Confluent.Kafka in both protocols.</summary>
    public static readonly IReadOnlyList<MemberKind> Mixed =
        [MemberKind.SdkManual, MemberKind.KafkaConsumer, MemberKind.SdkAuto, MemberKind.KafkaClassic];

    public required int Seed { get; init; }

    public required TimeSpan Time { get; init; }

    /// <summary>1 or 3.</summary>
    public required int NodesCount { get; init; }

    /// <summary>The member kinds, used round-robin.</summary>
    public IReadOnlyList<MemberKind> MemberKinds { get; init; } = Sdk;

    /// <summary>Whether the nodes have to serve Kafka clients.</summary>
    public bool HasKafkaMembers => MemberKinds.Any(kind => kind is MemberKind.KafkaClassic or MemberKind.KafkaConsumer);

    public int Partitions { get; init; } = 6;

    public int MembersMax { get; init; } = 6;

    /// <summary>The session timeout. The default is the broker's minimum.</summary>
    public int SessionSeconds { get; init; } = 6;

    public IReadOnlyList<WriterSettings> Writers { get; init; } =
        [new(1, true, TimeSpan.FromSeconds(60), 150), new(2, true, TimeSpan.FromSeconds(5), 50)];

    /// <summary>Readers that follow the topic without a group.</summary>
    public int Readers { get; init; }

    /// <summary>The directory for logs and data. Null uses a temporary one that is deleted unless the checks fail.</summary>
    public string? Directory { get; init; }

    /// <summary>The minimum activity required of a storm of this length.</summary>
    public GroupCheckOptions Minimum => new()
    {
        SessionNs = SessionSeconds * 1_000_000_000L,
        // A third of the session timeout, plus slack for a busy machine.
        HeartbeatNs = SessionSeconds * 1_000_000_000L / 2,
        KillsMin = Math.Max(1, (int)(Time.TotalSeconds / 30)),
        PausesMin = Math.Max(1, (int)(Time.TotalSeconds / 20)),
        TakeoversMin = Math.Max(1, (int)(Time.TotalSeconds / 30)),
        AssignmentsMin = (int)(Time.TotalSeconds / 3),
        CommitsMin = (int)(Time.TotalSeconds / 2),
    };
}
