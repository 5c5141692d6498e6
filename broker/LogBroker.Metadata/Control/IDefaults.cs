using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>The cluster's defaults for topics, offsets and transactional ids. Thread-safe.</summary>
public interface IDefaults
{
    /// <summary>The defaults as this node knows them.</summary>
    EffectiveDefaults Current { get; }

    /// <summary>Changes defaults, all or none. Only the controller does this. Safe to repeat.</summary>
    Task<Result<DefaultsPlan>> Change(DefaultsChange change, CancellationToken cancellation);
}

/// <summary>A request to change defaults.</summary>
/// <param name="Set">The new values, by key.</param>
/// <param name="Unset">The keys whose set value is removed.</param>
/// <param name="ValidateOnly">True to change nothing.</param>
public sealed record DefaultsChange(IReadOnlyDictionary<string, string> Set, IReadOnlyCollection<string> Unset, bool ValidateOnly)
{
    /// <summary>True if unsetting a key also removes a configured value that no member has any more.</summary>
    public bool RemovesLeftOutValues { get; init; }
}

/// <summary>The effect of a <see cref="DefaultsChange"/>.</summary>
/// <param name="Before">The defaults before it.</param>
/// <param name="After">The defaults after it.</param>
/// <param name="Topics">The topics whose configuration changes, in order of name.</param>
public sealed record DefaultsPlan(EffectiveDefaults Before, EffectiveDefaults After, IReadOnlyList<AffectedTopic> Topics);

/// <summary>A topic whose configuration follows a change of the defaults.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Changes">Its new values, by key.</param>
public sealed record AffectedTopic(string Name, IReadOnlyDictionary<string, string> Changes);
