namespace LogBroker.Schemas;

/// <summary>Keeps one <see cref="DecodedType"/> finite and small, although its schema may be recursive, or use a type many times.</summary>
internal sealed class TypeNesting
{
    private const int DepthMax = 24;
    private const int FieldsMax = 2000;

    private readonly HashSet<object> _enclosing = new(ReferenceEqualityComparer.Instance);
    private int _fields;

    /// <summary>Describes a type that contains others. It is <see cref="DecodedType.Any"/> within itself, and past the limits.</summary>
    /// <param name="definition">The type in its schema.</param>
    /// <param name="fields">The number of types that it contains directly.</param>
    /// <param name="describe">Describes it.</param>
    public DecodedType Enter(object definition, int fields, Func<DecodedType> describe)
    {
        if (_enclosing.Count == DepthMax || _fields >= FieldsMax || !_enclosing.Add(definition))
        {
            return DecodedType.Any;
        }

        _fields += fields;
        DecodedType type = describe();
        _enclosing.Remove(definition);
        return type;
    }
}
