using LogBroker.Protocol;

namespace LogBroker.Schemas;

/// <summary>Checks a new schema against the earlier versions of its subject.</summary>
public static class Compatibility
{
    /// <summary>
    /// Returns the reasons why the level refuses the schema, for the newest version that conflicts; none if it is allowed.
    /// </summary>
    /// <param name="level">The subject's level.</param>
    /// <param name="schema">The new schema.</param>
    /// <param name="newestFirst">The subject's versions. They are enumerated only as far as the level needs them.</param>
    public static IReadOnlyList<string> Check(
        this SchemaCompatibility level, ParsedSchema schema, IEnumerable<(int Version, ParsedSchema Schema)> newestFirst)
    {
        int versionsMax = level switch
        {
            SchemaCompatibility.None => 0,
            SchemaCompatibility.Backward or SchemaCompatibility.Forward or SchemaCompatibility.Full => 1,
            _ => int.MaxValue,
        };
        bool isBackward = level is not (SchemaCompatibility.Forward or SchemaCompatibility.ForwardTransitive);
        bool isForward = level is not (SchemaCompatibility.Backward or SchemaCompatibility.BackwardTransitive);
        List<string> messages = [];
        foreach ((int version, ParsedSchema old) in newestFirst.Take(versionsMax))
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
