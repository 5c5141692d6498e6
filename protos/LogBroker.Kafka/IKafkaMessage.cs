namespace LogBroker.Kafka;

/// <summary>A message that is generated from a file in <c>Messages</c>.</summary>
public interface IKafkaMessage
{
    /// <summary>Writes the message in one of its versions. Fields that the version lacks are left out.</summary>
    void Write(ref KafkaWriter writer, short version);
}

/// <summary>A message that can be read.</summary>
/// <typeparam name="TSelf">The message.</typeparam>
public interface IKafkaMessage<TSelf> : IKafkaMessage
    where TSelf : IKafkaMessage<TSelf>
{
    /// <summary>Reads the message in one of its versions.</summary>
    /// <exception cref="KafkaFormatException">The bytes are not a valid message.</exception>
    static abstract TSelf Read(ref KafkaReader reader, short version);
}
