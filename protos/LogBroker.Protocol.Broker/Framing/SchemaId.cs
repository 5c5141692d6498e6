using System.Globalization;

namespace LogBroker.Protocol;

/// <summary>Identifies the schema of a key or value: by the number that the registry gave it, or by its guid.</summary>
public readonly record struct SchemaId
{
    /// <summary>Identifies a schema by its number.</summary>
    public SchemaId(int number) => Number = number;

    /// <summary>Identifies a schema by its guid.</summary>
    public SchemaId(Guid guid) => Guid = guid;

    /// <summary>The number; 0 if <see cref="Guid"/> identifies the schema.</summary>
    public int Number { get; }

    /// <summary>The guid; null if <see cref="Number"/> identifies the schema.</summary>
    public Guid? Guid { get; }

    /// <inheritdoc/>
    public override string ToString() => Guid?.ToString() ?? Number.ToString(CultureInfo.InvariantCulture);
}
