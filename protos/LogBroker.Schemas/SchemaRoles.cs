namespace LogBroker.Schemas;

/// <summary>The names that messages use for the two schemas of a compatibility check, such as "the new schema" and "version 3".</summary>
internal readonly record struct SchemaRoles(string Reader, string Writer);
