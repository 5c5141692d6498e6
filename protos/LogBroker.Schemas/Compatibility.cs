namespace LogBroker.Schemas;

/// <summary>Checks a new schema against the earlier versions of its subject.</summary>
public static class Compatibility
{
    private static readonly string[] Names =
        ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];

    /// <summary>Returns the level's name in Confluent's API, such as <c>BACKWARD_TRANSITIVE</c>.</summary>
    public static string Name(this CompatibilityLevel level) => Names[(int)level];

    /// <summary>Parses a level's name in Confluent's API, in any case.</summary>
    public static bool TryParseLevel(string? name, out CompatibilityLevel level)
    {
        int index = Array.FindIndex(Names, n => n.Equals(name, StringComparison.OrdinalIgnoreCase));
        level = (CompatibilityLevel)Math.Max(index, 0);
        return index >= 0;
    }

    /// <summary>True if the level checks all earlier versions, not only the latest.</summary>
    public static bool IsTransitive(this CompatibilityLevel level) =>
        level is CompatibilityLevel.BackwardTransitive or CompatibilityLevel.ForwardTransitive or CompatibilityLevel.FullTransitive;

    /// <summary>
    /// Returns the reasons why the level refuses the schema, for the newest version that conflicts; none if it is allowed.
    /// </summary>
    /// <param name="level">The subject's level.</param>
    /// <param name="schema">The new schema.</param>
    /// <param name="earlier">The subject's versions, oldest first. Only the last is used unless the level is transitive.</param>
    public static IReadOnlyList<string> Check(
        this CompatibilityLevel level, ParsedSchema schema, IReadOnlyList<(int Version, ParsedSchema Schema)> earlier)
    {
        bool isBackward = level is not (CompatibilityLevel.None or CompatibilityLevel.Forward or CompatibilityLevel.ForwardTransitive);
        bool isForward = level is not (CompatibilityLevel.None or CompatibilityLevel.Backward or CompatibilityLevel.BackwardTransitive);
        List<string> messages = [];
        foreach ((int version, ParsedSchema old) in earlier.Reverse().Take(level.IsTransitive() ? earlier.Count : 1))
        {
            if (isBackward)
            {
                messages.AddRange(schema.CheckReads(old, new SchemaRoles("the new schema", $"version {version}")));
            }

            if (isForward)
            {
                messages.AddRange(old.CheckReads(schema, new SchemaRoles($"version {version}", "the new schema")));
            }

            if (messages.Count > 0)
            {
                break;
            }
        }

        return [.. messages.Take(SchemaLimits.MessagesMax)];
    }
}
