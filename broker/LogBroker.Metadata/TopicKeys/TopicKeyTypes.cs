using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>Builds the keys of <see cref="TopicConfigKeys"/>: how each type of value is parsed, validated and shown. Pure.</summary>
internal static class TopicKeyTypes
{
    public static TopicConfigKey Size(
        string key, string documentation, long min, long max, bool isUnboundedAllowed,
        Func<TopicConfig, long> get, Func<TopicConfig, long, TopicConfig> set) =>
        Number(key, documentation, HumanUnits.TryParseBytes, "a size such as 1048576, 64KiB or 1GiB", "bytes",
            min, max, isUnboundedAllowed, get, set);

    public static TopicConfigKey Duration(
        string key, string documentation, long min, long max, bool isUnboundedAllowed,
        Func<TopicConfig, long> get, Func<TopicConfig, long, TopicConfig> set) =>
        Number(key, documentation, HumanUnits.TryParseMilliseconds, "a duration such as 60000, 15s, 12h or 7d", "ms",
            min, max, isUnboundedAllowed, get, set);

    public static TopicConfigKey Integer(
        string key, string documentation, int min, int max, Func<TopicConfig, long> get, Func<TopicConfig, int, TopicConfig> set) =>
        Number(key, documentation, TryParseInteger, "a whole number", "", min, max, false, get, (c, v) => set(c, (int)v));

    public static TopicConfigKey Flag(
        string key, string documentation, Func<TopicConfig, bool> get, Func<TopicConfig, bool, TopicConfig> set) =>
        Choice(key, documentation, [("false", false), ("true", true)], get, set) with { Type = TopicConfigType.Flag };

    /// <summary>Printable ASCII without spaces; empty for none.</summary>
    public static TopicConfigKey Identifier(
        string key, string documentation, int charsMax, Func<TopicConfig, string> get, Func<TopicConfig, string, TopicConfig> set) => new(
        key,
        documentation,
        (config, text) => text.Length <= charsMax && !text.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? set(config, text)
            : new BrokerError(
                ErrorCode.InvalidConfig,
                $"{key}: {ShownValue.Of(text)} must have at most {charsMax} printable ASCII characters, and no spaces"),
        get);

    /// <summary>A compression level. Kafka's default level stands for the codec's own default.</summary>
    public static TopicConfigKey Level(
        string codec, int defaultValue, int min, int max, Func<TopicConfig, int?> get, Func<TopicConfig, int?, TopicConfig> set) => Integer(
        $"compression.{codec}.level",
        $"The level at which the broker compresses with compression.type={codec}.",
        min, max, c => get(c) ?? defaultValue, (c, v) => set(c, v == defaultValue ? null : v));

    /// <summary>Applies a limit of the broker to a number that Kafka accepts in a wider range. The value is shown as it was set.</summary>
    public static TopicConfigKey Clamped(this TopicConfigKey key, long min, long max) => key with
    {
        Apply = (config, text) =>
        {
            Result<TopicConfig> applied = key.Apply(config, text);
            if (!applied.IsOk)
            {
                return applied;
            }

            string given = key.Show(applied.Value);
            string effective = Math.Clamp(long.Parse(given, CultureInfo.InvariantCulture), min, max).ToString(CultureInfo.InvariantCulture);
            return Keep(key.Apply(config, effective).Value, key.Key, given, effective);
        },
        Show = config => config.VerbatimSettings.GetValueOrDefault(key.Key) ?? key.Show(config),
    };

    private static TopicConfig Keep(TopicConfig config, string key, string given, string effective) => config with
    {
        VerbatimSettings = given == effective ? config.VerbatimSettings.Remove(key) : config.VerbatimSettings.SetItem(key, given),
    };

    private static bool TryParseInteger(ReadOnlySpan<char> text, out long value) =>
        long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out value);

    private delegate bool Parser(ReadOnlySpan<char> text, out long value);

    private static TopicConfigKey Number(
        string key, string documentation, Parser parse, string example, string unit, long min, long max, bool isUnboundedAllowed,
        Func<TopicConfig, long> get, Func<TopicConfig, long, TopicConfig> set)
    {
        string range = (isUnboundedAllowed ? "-1 or " : "")
            + (max == long.MaxValue ? $"at least {min} {unit}" : $"{min} to {max} {unit}").TrimEnd();
        return new TopicConfigKey(
            key,
            min == long.MinValue ? documentation : $"{documentation} Range: {range}.",
            (config, text) =>
            {
                if (!TryParseInteger(text, out long value) && !parse(text, out value))
                {
                    return new BrokerError(ErrorCode.InvalidConfig, $"{key}: {ShownValue.Of(text)} is not {example}");
                }

                bool isInRange = (value >= min && value <= max) || (isUnboundedAllowed && value == -1);
                return isInRange
                    ? set(config, value)
                    : new BrokerError(ErrorCode.InvalidConfig, $"{key}: {ShownValue.Of(text)} is out of range: {range}");
            },
            config => get(config).ToString(CultureInfo.InvariantCulture))
        {
            Type = max <= int.MaxValue ? TopicConfigType.Int32 : TopicConfigType.Int64,
        };
    }

    public static TopicConfigKey Policy(string key, string documentation) => new(
        key,
        documentation,
        (config, text) =>
        {
            TopicCleanup cleanup = TopicCleanup.None;
            string[] words = string.IsNullOrWhiteSpace(text) ? [] : text.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries);
            foreach (string word in words)
            {
                TopicCleanup one = word switch
                {
                    "delete" => TopicCleanup.Delete,
                    "compact" => TopicCleanup.Compact,
                    _ => 0,
                };
                if (one == 0)
                {
                    return new BrokerError(
                        ErrorCode.InvalidConfig, $"{key}: {ShownValue.Of(text)} is not delete, compact or compact,delete");
                }

                cleanup |= one;
            }

            return Keep(
                config with { Cleanup = cleanup, IsCompactionPaused = false }, key, string.Join(',', words.Distinct()), NameOf(cleanup));
        },
        config => config.VerbatimSettings.GetValueOrDefault(key) ?? NameOf(config.Cleanup))
    {
        Type = TopicConfigType.List,
    };

    private static string NameOf(TopicCleanup cleanup) => cleanup switch
    {
        TopicCleanup.None => "",
        TopicCleanup.Compact => "compact",
        TopicCleanup.CompactAndDelete => "compact,delete",
        _ => "delete",
    };

    /// <summary>A fraction, also as Java writes it: 1.0E-4, 0.5d.</summary>
    public static TopicConfigKey Ratio(
        string key, string documentation, Func<TopicConfig, double> get, Func<TopicConfig, double, TopicConfig> set)
    {
        return new TopicConfigKey(key, documentation + " Range: 0 to 1.", Apply, Show)
        {
            Type = TopicConfigType.Ratio,
        };

        Result<TopicConfig> Apply(TopicConfig config, string text)
        {
            string number = text.Trim() is [.. var digits, 'd' or 'D' or 'f' or 'F'] ? digits : text.Trim();
            return double.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out double value) && value is >= 0 and <= 1
                ? Keep(set(config, value), key, number, value.ToString(CultureInfo.InvariantCulture))
                : new BrokerError(ErrorCode.InvalidConfig, $"{key}: {ShownValue.Of(text)} is out of range: a number from 0 to 1");
        }

        string Show(TopicConfig config) =>
            config.VerbatimSettings.GetValueOrDefault(key) ?? get(config).ToString(CultureInfo.InvariantCulture);
    }

    public static TopicConfigKey Choice<T>(
        string key, string documentation, (string Name, T Value)[] choices,
        Func<TopicConfig, T> get, Func<TopicConfig, T, TopicConfig> set)
    {
        return new TopicConfigKey(
            key,
            documentation,
            (config, text) =>
            {
                foreach ((string name, T value) in choices)
                {
                    if (string.Equals(name, text.Trim(), StringComparison.OrdinalIgnoreCase))
                    {
                        return set(config, value);
                    }
                }

                string known = string.Join(" or ", choices.Select(c => c.Name));
                return new BrokerError(ErrorCode.InvalidConfig, $"{key}: {ShownValue.Of(text)} is not {known}");
            },
            config => choices.First(c => EqualityComparer<T>.Default.Equals(c.Value, get(config))).Name);
    }
}
