using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>Maps broker errors to the errors that admin clients receive.</summary>
internal static class AdminErrors
{
    /// <summary>The Kafka error code. Transient errors become NOT_CONTROLLER, the only one after which clients retry a change.</summary>
    public static short CodeOf(BrokerError? error) => error?.Code is ErrorCode.NotLeader or ErrorCode.ShuttingDown or ErrorCode.Busy
        ? (short)KafkaError.NotController
        : KafkaErrors.CodeOf(error);

    /// <summary>An error that a handler found itself.</summary>
    public static AdminError Create(KafkaError error, string message) => new((short)error, WithKafkasText(error, message));

    /// <summary>An error of the broker, or none.</summary>
    public static AdminError Of(BrokerError? error) => error is null ? AdminError.None : Create((KafkaError)CodeOf(error), error.Message);

    /// <summary>The error for a topic that exists. Wolverine, CAP and MassTransit recognize it by the end of Kafka's text.</summary>
    public static AdminError TopicExists(string topic) => Create(KafkaError.TopicAlreadyExists, $"Topic '{topic}' already exists.");

    /// <summary>Applications that delete a topic recognize a missing one by the text that Java's client has for the code.</summary>
    private static string WithKafkasText(KafkaError error, string message) =>
        error == KafkaError.UnknownTopicOrPartition ? $"{message}. This server does not host this topic-partition." : message;
}

/// <summary>The result for one item of a request.</summary>
/// <param name="Code">Kafka's code, 0 for success.</param>
/// <param name="Message">The error message, or null.</param>
internal readonly record struct AdminError(short Code, string? Message)
{
    /// <summary>Success.</summary>
    public static AdminError None => default;

    /// <summary>True for a failure.</summary>
    public bool IsError => Code != 0;
}
