namespace LogBroker.Schemas;

/// <summary>A text is not a valid schema, or exceeds one of the <see cref="SchemaLimits"/>.</summary>
public sealed class InvalidSchemaException(string message, Exception? cause = null) : Exception(message, cause);
