namespace LogBroker.Kafka;

/// <summary>A message is malformed, or a request must get no response. The broker closes the connection, as Kafka does.</summary>
public sealed class KafkaFormatException(string message) : Exception(message);
