using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The arguments of <c>quota</c>, such as <c>user=shop producer_byte_rate=1MiB</c>.</summary>
/// <param name="Entity">The user, client id or address that the limits apply to.</param>
/// <param name="Limits">The quota keys given, each with the text of its value or null.</param>
internal sealed record QuotaArguments(QuotaEntity Entity, IReadOnlyDictionary<string, string?> Limits)
{
    /// <summary>The default entity: applies to each user, client id or address without its own quota.</summary>
    public const string Default = "*";

    /// <exception cref="CliException">A word is unknown or repeated, or no entity is named.</exception>
    public static QuotaArguments Parse(string[] words)
    {
        var pairs = new Dictionary<string, string?>();
        foreach (string[] pair in words.Select(word => word.Split('=', 2)))
        {
            if (!pairs.TryAdd(pair[0].Replace('-', '_'), pair.ElementAtOrDefault(1)))
            {
                throw CliException.Usage($"{ShownValue.Of(pair[0])} is given twice; keep one");
            }
        }

        string? user = Take("user");
        var entity =
            new QuotaEntity(string.IsNullOrEmpty(user) ? user : UserNames.WithoutPrefix(user, "user"), Take("client-id"), Take("ip"));
        if (pairs.Keys.Except(QuotaKeys.All).FirstOrDefault() is { } unknown)
        {
            throw CliException.Usage($"{ShownValue.Of(unknown)} is not one of user, client-id, ip, {string.Join(", ", QuotaKeys.All)}");
        }

        return entity != default
            ? new QuotaArguments(entity, pairs)
            : throw CliException.Usage("no entity is named; add user=NAME, client-id=NAME or ip=ADDRESS");

        string? Take(string kind)
        {
            if (!pairs.Remove(kind.Replace('-', '_'), out string? name))
            {
                return null;
            }

            if (name is Default or "<default>")
            {
                return QuotaEntity.Default;
            }

            return !string.IsNullOrEmpty(name)
                ? name
                : throw CliException.Usage($"{kind} has no name; write {kind}=NAME, or '{kind}={Default}' for the default");
        }
    }

    /// <summary>The limits as numbers.</summary>
    /// <exception cref="CliException">No limit is given, or one is not a positive number.</exception>
    public Dictionary<string, double> Values() => Limits.Count > 0
        ? Limits.ToDictionary(limit => limit.Key, limit => ValueOf(limit.Key, limit.Value ?? ""))
        : throw CliException.Usage($"no limit is named; add KEY=VALUE for some of {string.Join(", ", QuotaKeys.All)}");

    private static double ValueOf(string key, string text) => QuotaText.Parse(key, text) ?? throw CliException.Usage(
        $"{key}: {ShownValue.Of(text)} is not a number above 0; write it like {key}={QuotaText.ExampleOf(key)}");
}
