namespace LogBroker.Cluster;

/// <summary>The refusal of a record that does not fit its schema. It quotes the record, so only the producer may get all of it.</summary>
public static class SchemaMismatch
{
    private const string DoesNotFit = " does not fit ";
    private const string Separator = ": ";

    public static string Describe(string part, string schema, string mismatch) =>
        $"the {part}{DoesNotFit}{schema}{Separator}{mismatch}; correct the {part}, or register a version that it fits";

    /// <summary>Shortens such a refusal for the broker's log, and returns any other as it is.</summary>
    public static string WithoutContent(string refusal)
    {
        int schema = refusal.IndexOf(DoesNotFit, StringComparison.Ordinal);
        int mismatch = schema < 0 ? -1 : refusal.IndexOf(Separator, schema, StringComparison.Ordinal);
        return mismatch < 0 ? refusal : $"{refusal[..mismatch]}; logbroker produce shows where";
    }
}
