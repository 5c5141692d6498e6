namespace LogBroker.Server.Security;

/// <summary>How a listener encrypts and authenticates. All but MTLS are values of Kafka's <c>security.protocol</c>. Immutable.</summary>
/// <param name="Name">The name in the configuration.</param>
/// <param name="UsesTls">True when connections need TLS. A client certificate then identifies the caller.</param>
/// <param name="UsesSasl">True when passwords and tokens are accepted.</param>
/// <param name="AllowsAnonymous">True when a caller without credentials is admitted, as <c>User:ANONYMOUS</c>.</param>
public sealed record SecurityProtocol(string Name, bool UsesTls, bool UsesSasl, bool AllowsAnonymous)
{
    public static SecurityProtocol Plaintext { get; } = new("PLAINTEXT", UsesTls: false, UsesSasl: false, AllowsAnonymous: true);

    public static SecurityProtocol Ssl { get; } = new("SSL", UsesTls: true, UsesSasl: false, AllowsAnonymous: true);

    public static SecurityProtocol MutualTls { get; } = new("MTLS", UsesTls: true, UsesSasl: false, AllowsAnonymous: false);

    public static SecurityProtocol SaslSsl { get; } = new("SASL_SSL", UsesTls: true, UsesSasl: true, AllowsAnonymous: false);

    public static SecurityProtocol SaslPlaintext { get; } = new("SASL_PLAINTEXT", UsesTls: false, UsesSasl: true, AllowsAnonymous: false);

    public static IReadOnlyList<SecurityProtocol> All { get; } = [Plaintext, Ssl, MutualTls, SaslSsl, SaslPlaintext];

    /// <summary>The <c>security.protocol</c> that a Kafka client needs.</summary>
    public string KafkaName => this == MutualTls ? Ssl.Name : Name;

    /// <summary>Finds a protocol by name, ignoring case; null if there is none.</summary>
    internal static SecurityProtocol? Find(string name) => All.FirstOrDefault(p => p.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Selects the node's authentication methods that work with this protocol.</summary>
    public string[] Accepted(string[] methods) => Array.FindAll(methods, method => method == Identity.ByCertificate ? UsesTls : UsesSasl);
}
