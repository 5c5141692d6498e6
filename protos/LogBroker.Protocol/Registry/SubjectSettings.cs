namespace LogBroker.Protocol;

/// <summary>A compatibility level: what a new version of a subject must keep working.</summary>
public enum SchemaCompatibility
{
    /// <summary>Nothing is checked.</summary>
    None = 1,

    /// <summary>The new schema reads what the latest version wrote. The default.</summary>
    Backward = 2,

    /// <summary>The new schema reads what any version wrote.</summary>
    BackwardTransitive = 3,

    /// <summary>The latest version reads what the new schema writes.</summary>
    Forward = 4,

    /// <summary>Every version reads what the new schema writes.</summary>
    ForwardTransitive = 5,

    /// <summary>Backward and forward, with the latest version.</summary>
    Full = 6,

    /// <summary>Backward and forward, with every version.</summary>
    FullTransitive = 7,
}

/// <summary>The changes that a subject accepts.</summary>
public enum SchemaMode
{
    /// <summary>All. The default.</summary>
    ReadWrite = 1,

    /// <summary>None, except of the mode.</summary>
    ReadOnly = 2,

    /// <summary>New versions only if they bring their ids.</summary>
    Import = 3,
}

/// <summary>The settings of a subject, or of the registry.</summary>
/// <param name="Compatibility">The level in effect.</param>
/// <param name="Mode">The mode in effect.</param>
/// <param name="OwnCompatibility">The level that was set here; null if it is inherited.</param>
/// <param name="OwnMode">The mode that was set here; null if it is inherited.</param>
public sealed record SubjectSettings(
    SchemaCompatibility Compatibility, SchemaMode Mode, SchemaCompatibility? OwnCompatibility, SchemaMode? OwnMode);

/// <summary>A subject in a list.</summary>
/// <param name="Latest">The newest version that is not deleted; if there is none, the newest soft-deleted one.</param>
/// <param name="Format">The format of that version.</param>
/// <param name="Versions">The number of versions that are not deleted.</param>
/// <param name="Compatibility">The level in effect.</param>
public sealed record SubjectSummary(SchemaVersion Latest, SchemaFormat Format, int Versions, SchemaCompatibility Compatibility)
{
    /// <summary>The subject.</summary>
    public string Name => Latest.Subject;
}
