using System.Globalization;

namespace LogBroker.Mirror.Source.Configuration;

/// <summary>The settings of <c>--command-config</c>. Other keys are ignored, so that the file of any Kafka client works.</summary>
internal sealed class SourceOptions
{
    private const string ProtocolKey = "security.protocol";
    private const int ClientIdCharsMax = 255;

    /// <exception cref="SourceException">A value or a store is invalid.</exception>
    public SourceOptions(JavaProperties properties)
    {
        SecurityProtocol = properties[ProtocolKey]?.ToUpperInvariant() ?? "PLAINTEXT";
        if (SecurityProtocol is not ("PLAINTEXT" or "SSL" or "SASL_PLAINTEXT" or "SASL_SSL"))
        {
            throw properties.Invalid(ProtocolKey, $"is {properties.Show(ProtocolKey)}; use PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
        }

        Sasl = SecurityProtocol is "SASL_PLAINTEXT" or "SASL_SSL" ? new SaslCredentials(properties) : null;
        Tls = SecurityProtocol is "SSL" or "SASL_SSL" ? new SourceTls(properties) : null;
        ConnectTimeout = Milliseconds(properties, "socket.connection.setup.timeout.ms", 5_000);
        RequestTimeout = Milliseconds(properties, "request.timeout.ms", 30_000);
        ClientId = properties["client.id"] ?? "logbroker-mirror";
        if (ClientId.Length > ClientIdCharsMax)
        {
            throw properties.Invalid("client.id", $"has {ClientId.Length} characters; the limit is {ClientIdCharsMax}");
        }
    }

    public string SecurityProtocol { get; }

    public SaslCredentials? Sasl { get; }

    public SourceTls? Tls { get; }

    public string ClientId { get; }

    /// <summary>Limits each step of connecting: TCP with TLS, version negotiation, and each SASL message.</summary>
    public TimeSpan ConnectTimeout { get; }

    /// <summary>Limits the time without any byte of a response, so that a large response may take longer on a slow link.</summary>
    public TimeSpan RequestTimeout { get; }

    /// <summary>Reads a properties file, or returns the defaults for null.</summary>
    public static SourceOptions Load(string? file) => new(new JavaProperties(
        file ?? "",
        file is null ? [] : SettingsFile.Read(file, problem => new(SourceFailure.Configuration, $"the properties file {file} {problem}"))));

    private static TimeSpan Milliseconds(JavaProperties properties, string key, int byDefault) => TimeSpan.FromMilliseconds(
        properties[key] is not { } text ? byDefault
        : int.TryParse(text, CultureInfo.InvariantCulture, out int value) && value > 0 ? value
        : throw properties.Invalid(key, $"is {properties.Show(key)}; use a number of milliseconds from 1 to {int.MaxValue}"));
}
