using System.Globalization;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Server.Configuration;

/// <summary>The source of a value. Later members take precedence over earlier ones.</summary>
public enum ConfigOrigin
{
    /// <summary>Not set explicitly.</summary>
    Default,

    /// <summary>The file of --config.</summary>
    File,

    /// <summary>A variable LOGBROKER__….</summary>
    Environment,

    /// <summary>The command line.</summary>
    Flag,
}

/// <summary>The value of one key, checked. Immutable.</summary>
/// <param name="Key">The key.</param>
/// <param name="Text">The value as it was written.</param>
/// <param name="Number">The value in the key's unit; 0 or 1 for a flag; 0 for a text.</param>
/// <param name="Origin">The kind of source.</param>
/// <param name="Source">The file, variable or flag.</param>
public sealed record ConfigValue(ConfigKey Key, string Text, long Number, ConfigOrigin Origin, string Source)
{
    /// <summary>Parses and validates a value; the returned error states what is allowed.</summary>
    public static ConfigError? TryParse(ConfigKey key, string text, ConfigOrigin origin, string source, out ConfigValue? value)
    {
        value = null;
        text = text.Trim();
        long number = 0;
        string? problem = null;
        if (text.Length > 0 || key.Type is ConfigType.Text)
        {
            problem = ProblemOf(key, text, out number);
        }
        else if (!key.AllowsEmpty)
        {
            problem = "is empty";
        }

        if (problem is not null)
        {
            return new ConfigError(source, key.Name, text, problem, key.TopicKey is null ? $"give {key.Range}" : "correct it");
        }

        value = new ConfigValue(key, key.Type is ConfigType.Choice ? CanonicalChoice(key, text) : text, number, origin, source);
        return null;
    }

    private static string CanonicalChoice(ConfigKey key, string text) =>
        key.Choices.First(choice => choice.Equals(text, StringComparison.OrdinalIgnoreCase));

    private static string? ProblemOf(ConfigKey key, string text, out long number)
    {
        number = 0;
        if (key.TopicKey is not null)
        {
            return TopicConfigKeys.Find(key.TopicKey)!.Apply(new TopicConfig(), text).Error?.Message;
        }

        switch (key.Type)
        {
            case ConfigType.Integer:
                return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number)
                    ? OutOfRange(key, number) : "is not a whole number";
            case ConfigType.Bytes:
                return HumanUnits.TryParseBytes(text, out number) ? OutOfRange(key, number) : "is not a size such as 512KiB or 1GiB";
            case ConfigType.Duration when key.AllowsUnbounded && text == "-1":
                number = -1;
                return null;
            case ConfigType.Duration:
                return HumanUnits.TryParseMilliseconds(text, out number)
                    ? OutOfRange(key, number) : "is not a length of time such as 30s or 7d";
            case ConfigType.Percent:
                return long.TryParse(text.TrimEnd('%').TrimEnd(), NumberStyles.None, CultureInfo.InvariantCulture, out number)
                    ? OutOfRange(key, number) : "is not a percentage such as 5%";
            case ConfigType.Flag:
                number = text.Equals("true", StringComparison.OrdinalIgnoreCase) ? 1 : 0;
                return number == 1 || text.Equals("false", StringComparison.OrdinalIgnoreCase) ? null : "is neither true nor false";
            case ConfigType.Choice:
                return key.Choices.Contains(text, StringComparer.OrdinalIgnoreCase) ? null : "is not one of the choices";
            case ConfigType.Endpoint:
                return HostPort.TryParse(text, out _) ? null : "is not HOST:PORT";
            case ConfigType.Url:
                return Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
                    ? null : "is not an absolute http or https address";
            case ConfigType.Path:
                return text.Contains('\0', StringComparison.Ordinal) ? "has a NUL character" : null;
            default:
                return text.Length > key.Max ? $"is too long: {text.Length} > {key.Max} characters" : null;
        }
    }

    private static string? OutOfRange(ConfigKey key, long number) =>
        number >= key.Min && number <= key.Max ? null : "is out of range";
}
