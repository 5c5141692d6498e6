namespace LogBroker.Schemas;

/// <summary>A JSON value cannot be written with a schema. The message names the path, the value and what the schema expects.</summary>
public sealed class SchemaMismatchException(string message) : Exception(message);
