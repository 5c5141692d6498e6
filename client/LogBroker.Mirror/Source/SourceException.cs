namespace LogBroker.Mirror.Source;

/// <summary>A call to the source failed. The message is meant for the operator, and contains no secret.</summary>
internal sealed class SourceException(SourceFailure failure, string message) : Exception(message)
{
    public SourceFailure Failure => failure;

    /// <summary>True if the same call may succeed later without the operator's help.</summary>
    public bool IsRetriable => failure == SourceFailure.Unavailable;
}

/// <summary>The causes of a <see cref="SourceException"/>.</summary>
internal enum SourceFailure
{
    /// <summary>A broker is unreachable, too slow or not ready, or closed the connection.</summary>
    Unavailable,

    /// <summary>The address, the properties file or a store that it names is invalid.</summary>
    Configuration,

    /// <summary>One side rejected the other's certificate or credentials.</summary>
    Authentication,

    /// <summary>The user lacks a permission.</summary>
    Authorization,

    /// <summary>The peer is not a Kafka broker, is too old, or expects another security protocol.</summary>
    Protocol,
}
