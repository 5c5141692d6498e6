namespace LogBroker.Protocol;

/// <summary>The rules of topic names: <c>[a-zA-Z0-9._-]{1,249}</c>, not "." or ".."; a few names belong to the broker.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class TopicName
{
    /// <summary>Begins the names of internal topics. Others may begin with it too.</summary>
    public const string InternalPrefix = "__";

    /// <summary>Appended to a topic's name, it gives the default name of its dead-letter topic.</summary>
    public const string DeadLettersSuffix = ".dead";

    /// <summary>Appended to a dead-letter topic's name, it names the topic that stores the progress of replays and redrives.</summary>
    public const string ReplaysSuffix = ".replays";

    /// <summary>The topic of the cluster's metadata.</summary>
    public const string ClusterMetadata = "__cluster_metadata";

    /// <summary>
    /// True for names that belong to the broker: clients may not create, write or change these topics. They are few, because Kafka tools
    /// start the names of their own topics with "__" too.
    /// </summary>
    public static bool IsInternal(string name) =>
        name is ClusterMetadata or "__consumer_offsets" or "__transaction_state" or "__share_group_state";

    /// <summary>Null when the name is well-formed, else the error that says what is wrong and where.</summary>
    public static BrokerError? Check(string name)
    {
        if (name.Length == 0)
        {
            return Invalid("topic name is empty", name);
        }

        if (name.Length > Limits.TopicNameCharsMax)
        {
            return Invalid($"topic name {ShownValue.Of(name)} is too long: {name.Length} > {Limits.TopicNameCharsMax} characters", name);
        }

        if (name is "." or "..")
        {
            return Invalid("topic name: '.' and '..' are not allowed", name);
        }

        for (int i = 0; i < name.Length; i++)
        {
            char c = name[i];
            if (!(char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
            {
                return Invalid(
                    $"topic name {ShownValue.Of(name)} has {ShownValue.Of(c.ToString())} at position {i}; "
                    + "allowed are a-z, A-Z, 0-9, '.', '_' and '-'",
                    name);
            }
        }

        return null;
    }

    private static BrokerError Invalid(string message, string name) =>
        new(ErrorCode.InvalidTopic, message) { Metadata = new Dictionary<string, string> { ["topic"] = ShownValue.Of(name) } };
}
