using System.Collections.Immutable;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>The defaults in one node's configuration. Immutable.</summary>
/// <param name="Values">All values, with the built-in ones for keys that it leaves out.</param>
/// <param name="Explicit">The keys that it does not leave out. Equal values have equal text, however they were written.</param>
public sealed record NodeDefaults(DefaultValues Values, ImmutableSortedDictionary<string, string> Explicit)
{
    /// <summary>The defaults of a node with these values. A value that is not the built-in one counts as explicit.</summary>
    public static NodeDefaults Of(DefaultValues values, IEnumerable<string>? explicitKeys = null)
    {
        DefaultValues plain = values with { Topic = values.Topic with { VerbatimSettings = new TopicConfig().VerbatimSettings } };
        var given = DefaultKeys.All.Where(key => key.Show(plain) != key.BuiltIn || explicitKeys?.Contains(key.Name) == true);
        return new(values, given.ToImmutableSortedDictionary(key => key.Name, key => key.Show(plain), StringComparer.Ordinal));
    }

    /// <summary>The defaults of a node with these settings.</summary>
    public static NodeDefaults Of(NodeSettings settings) => Of(settings.Defaults, settings.ExplicitDefaults);
}
