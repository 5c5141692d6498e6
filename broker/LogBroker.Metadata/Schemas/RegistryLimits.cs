namespace LogBroker.Metadata;

/// <summary>The limits of the schema registry's data.</summary>
public static class RegistryLimits
{
    /// <summary>The size of a subject's or a reference's name in UTF-8.</summary>
    public const int NameBytesMax = 1_024;

    /// <summary>The size of a stored text in UTF-8. With its references it must fit into one batch of the metadata log.</summary>
    public const int TextBytesMax = 1_000_000;

    /// <summary>The number of a schema's direct references.</summary>
    public const int ReferencesMax = 100;

    /// <summary>The number of references that a schema needs, directly or indirectly.</summary>
    public const int DependenciesMax = 1_000;

    /// <summary>The length of their texts together, so that one response holds them.</summary>
    public const int DependencyCharsMax = 8 * 1024 * 1024;

    /// <summary>The number of a subject's versions, including soft-deleted ones.</summary>
    public const int VersionsMax = 10_000;

    /// <summary>The limit of <see cref="SchemaCatalog.Bytes"/>, because every node holds the catalog in memory.</summary>
    public const long BytesMax = 64L * 1024 * 1024;

    /// <summary>The size of the changes since the last snapshot of the metadata, because every node reads them at startup.</summary>
    public const long LoggedBytesMax = 1024L * 1024 * 1024;

    /// <summary>The number of ids that a recovery from a lost majority skips: more than the registry can hold.</summary>
    public const int RecoveryIdGap = 1_000_000;
}
