namespace LogBroker.Protocol;

/// <summary>The names that Confluent's API gives formats, compatibility levels and modes. Parsing ignores case.</summary>
public static class RegistryNames
{
    /// <summary>The names of all formats.</summary>
    public static IReadOnlyList<string> Formats { get; } = ["AVRO", "PROTOBUF", "JSON"];

    /// <summary>The names of all compatibility levels.</summary>
    public static IReadOnlyList<string> Levels { get; } =
        ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];

    /// <summary>The names of all modes.</summary>
    public static IReadOnlyList<string> Modes { get; } = ["READWRITE", "READONLY", "IMPORT"];

    /// <summary>The name of a format.</summary>
    public static string Of(SchemaFormat format) => Formats[(int)format];

    /// <summary>The name of a compatibility level.</summary>
    public static string Of(SchemaCompatibility level) => Levels[(int)level - 1];

    /// <summary>The name of a mode.</summary>
    public static string Of(SchemaMode mode) => Modes[(int)mode - 1];

    /// <summary>The format of a name, or null.</summary>
    public static SchemaFormat? FindFormat(string name) => (SchemaFormat?)IndexOf(Formats, name);

    /// <summary>The compatibility level of a name, or null.</summary>
    public static SchemaCompatibility? FindLevel(string name) => (SchemaCompatibility?)(IndexOf(Levels, name) + 1);

    /// <summary>The mode of a name, or null.</summary>
    public static SchemaMode? FindMode(string name) => (SchemaMode?)(IndexOf(Modes, name) + 1);

    /// <summary>The topic whose ACLs apply to a subject: T for T-key and T-value, and otherwise the subject's own name.</summary>
    public static string TopicOf(string subject)
    {
        ArgumentNullException.ThrowIfNull(subject);
        int hyphen = subject.LastIndexOf('-');
        return hyphen > 0 && subject.AsSpan(hyphen) is "-key" or "-value" ? subject[..hyphen] : subject;
    }

    private static int? IndexOf(IReadOnlyList<string> names, string name)
    {
        for (int at = 0; at < names.Count; at++)
        {
            if (string.Equals(names[at], name, StringComparison.OrdinalIgnoreCase))
            {
                return at;
            }
        }

        return null;
    }
}
