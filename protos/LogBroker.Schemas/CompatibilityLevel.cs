namespace LogBroker.Schemas;

/// <summary>Determines which versions of a subject must be able to read each other's records.</summary>
public enum CompatibilityLevel
{
    /// <summary>Every change is allowed.</summary>
    None,

    /// <summary>The new schema reads what the latest version wrote.</summary>
    Backward,

    /// <summary>The new schema reads what any version wrote.</summary>
    BackwardTransitive,

    /// <summary>The latest version reads what the new schema writes.</summary>
    Forward,

    /// <summary>Every version reads what the new schema writes.</summary>
    ForwardTransitive,

    /// <summary>Both <see cref="Backward"/> and <see cref="Forward"/>.</summary>
    Full,

    /// <summary>Both <see cref="BackwardTransitive"/> and <see cref="ForwardTransitive"/>.</summary>
    FullTransitive,
}
