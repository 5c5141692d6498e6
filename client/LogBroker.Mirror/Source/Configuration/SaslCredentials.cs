using System.Text.RegularExpressions;

namespace LogBroker.Mirror.Source.Configuration;

/// <summary>The <c>sasl.*</c> settings, in Java's or librdkafka's spelling. Not a record, which would print the password.</summary>
internal sealed partial class SaslCredentials
{
    private const string UserKey = "sasl.username";
    private const string PasswordKey = "sasl.password";
    private const string JaasKey = "sasl.jaas.config";
    private const string Alternatives = "use PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512, or a client certificate with security.protocol=SSL";

    public SaslCredentials(JavaProperties properties)
    {
        string mechanismKey = properties.FirstSet("sasl.mechanism", "sasl.mechanisms");
        Mechanism = properties[mechanismKey]?.ToUpperInvariant() switch
        {
            ("PLAIN" or "SCRAM-SHA-256" or "SCRAM-SHA-512") and var supported => supported,
            null => throw properties.Invalid(mechanismKey, $"is not set, and its default, Kerberos, is not supported; {Alternatives}"),
            "GSSAPI" => throw properties.Invalid(mechanismKey, $"is GSSAPI, but Kerberos is not supported; {Alternatives}"),
            _ => throw properties.Invalid(mechanismKey, $"is {properties.Show(mechanismKey)}, which is not supported; {Alternatives}"),
        };

        if (properties[JaasKey] is null && (properties[UserKey] ?? properties[PasswordKey]) is not null)
        {
            User = properties[UserKey] is { Length: > 0 } name ? name : throw properties.Invalid(UserKey, "is not set");
            Password = properties[PasswordKey] is { Length: > 0 } secret ? secret : throw properties.Invalid(PasswordKey, "is not set");
            return;
        }

        string module = Mechanism == "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        SourceException Invalid(string problem) => properties.Invalid(
            JaasKey,
            $"{problem}; write it with straight quotes, on one line or with \\ at the end of each line, as "
            + $"org.apache.kafka.common.security.{module} required username=\"USER\" password=\"PASSWORD\";");

        Dictionary<string, string> options =
            ParseOptions(properties[JaasKey] ?? throw Invalid("is not set")) ?? throw Invalid("has invalid syntax");
        User = options.GetValueOrDefault("username") is { Length: > 0 } user ? user : throw Invalid("has no username");
        Password = options.GetValueOrDefault("password") is { Length: > 0 } password ? password : throw Invalid("has no password");
    }

    public string Mechanism { get; }

    public string User { get; }

    public string Password { get; }

    /// <summary>Parses "MODULE FLAG NAME=VALUE ... ;", or returns null.</summary>
    private static Dictionary<string, string>? ParseOptions(string text)
    {
        string[] tokens = [.. Token().Matches(text).Where(token => !token.Groups["comment"].Success).Select(token => token.Value)];
        var options = new Dictionary<string, string>(StringComparer.Ordinal);
        ReadOnlySpan<string> rest = tokens.AsSpan(Math.Min(2, tokens.Length));
        for (; rest is [var name, "=", not ("=" or ";" or "\"" or "'") and var value, ..]; rest = rest[3..])
        {
            options[Unquote(name)] = Unquote(value);
        }

        return rest is [] or [";"] ? options : null;
    }

    private static string Unquote(string token) => token is ['"' or '\'', .. var quoted, _] ? Escape().Replace(quoted, Unescape) : token;

    /// <summary>The escapes of Java's <c>StreamTokenizer</c>, which Kafka applies after those of the properties file.</summary>
    private static string Unescape(Match escape) => escape.Value[1..] switch
    {
        [>= '0' and <= '7', ..] octal => ((char)Convert.ToInt32(octal, 8)).ToString(),
        [var letter] when "abfnrtv".IndexOf(letter) is >= 0 and var index => "\a\b\f\n\r\t\v"[index].ToString(),
        var other => other,
    };

    [GeneratedRegex("""(?<comment>//.*|/\*[\s\S]*?\*/)|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^\s=;"'\u2018-\u201e]+|\S""")]
    private static partial Regex Token();

    [GeneratedRegex(@"\\(?:[0-3][0-7]{2}|[0-7]{1,2}|.)")]
    private static partial Regex Escape();
}
