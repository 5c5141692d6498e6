namespace LogBroker.Server.Configuration;

/// <summary>The part of <see cref="ConfigTable"/> for TLS and identities. No key holds a secret: those are in files.</summary>
public static class SecurityKeys
{
    public static readonly ConfigKey TlsDirectory = new("Tls:Directory", ConfigType.Path, "",
        "A directory with tls.crt, tls.key and ca.crt, as created by `logbroker certs create` or Kubernetes. With a certificate, by "
        + "default all ports require TLS, clients must authenticate, and anything that no ACL allows is denied. Changed files are "
        + "reloaded within a second.")
    { AllowsEmpty = true, ShortFlag = "--tls-dir" };

    public static readonly ConfigKey TlsCertificate = new("Tls:CertificateFile", ConfigType.Path, "",
        "The node's certificate as PEM, followed by intermediate ones. Empty: tls.crt in Tls:Directory.")
    { AllowsEmpty = true, ShortFlag = "--tls-cert", HelpName = "FILE" };

    public static readonly ConfigKey TlsKey = new("Tls:KeyFile", ConfigType.Path, "",
        "Its RSA or ECDSA key as PEM, without a passphrase. Empty: tls.key in Tls:Directory.")
    { AllowsEmpty = true, ShortFlag = "--tls-key", HelpName = "FILE" };

    public static readonly ConfigKey TlsAuthority = new("Tls:AuthorityFile", ConfigType.Path, "",
        "The root or issuing CAs of client and node certificates, as PEM. Empty: ca.crt in Tls:Directory, if it is there. With TLS, "
        + "a cluster node needs it unless it has Tls:PeerDirectory.")
    { AllowsEmpty = true, ShortFlag = "--tls-ca", HelpName = "FILE" };

    public static readonly ConfigKey TlsPeerDirectory = new("Tls:PeerDirectory", ConfigType.Path, "",
        "A directory with tls.crt, tls.key and ca.crt for peer connections. The other files are then for clients only, and their "
        + "certificate may come from a public CA. Empty: peers use the same files as clients.")
    { AllowsEmpty = true, ShortFlag = "--peer-tls-dir" };

    public static readonly ConfigKey TlsRevocations = new("Tls:RevocationFile", ConfigType.Path, "",
        "Certificate revocation lists for clients and peers: one as DER, or several as PEM. A changed file is used within a second.")
    { AllowsEmpty = true, ShortFlag = "--tls-crl", HelpName = "FILE" };

    public static readonly ConfigKey TlsClients = new("Tls:Clients", ConfigType.Flag, "true",
        "False keeps the gRPC, Kafka and HTTP ports in plaintext and without authentication: the certificate is for peers only. A "
        + "listener that has a protocol by its name or in Listeners:Security keeps it.");

    public static readonly ConfigKey PeerTls = new("Cluster:PeerTls", ConfigType.Choice, "require",
        "How a node with a certificate connects to its peers. require: mutual TLS only. "
        + "prefer: it dials with TLS and accepts plaintext too. "
        + "accept: it dials in plaintext and accepts TLS too. To migrate a running cluster, roll out accept, prefer, require.")
    { Choices = ["require", "prefer", "accept"], ShortFlag = "--peer-tls" };

    public static readonly ConfigKey Methods = new("Auth:Methods", ConfigType.Text, "",
        "The allowed authentication methods, separated by commas: certificate, password, token. Or none, for TLS alone. Empty: all that "
        + "are configured.")
    { AllowsEmpty = true, Max = 255 };

    public static readonly ConfigKey SuperUsers = new("Auth:SuperUsers", ConfigType.Text, "",
        "The users that bypass ACLs, separated by commas; whole subjects by semicolons. Use the same list on every node.")
    { AllowsEmpty = true, Max = 4096, ShortFlag = "--super-user", HelpName = "NAME,…" };

    public static readonly ConfigKey PrincipalRules = new("Auth:PrincipalMappingRules", ConfigType.Text, "",
        "Rules that map a certificate's subject or SPIFFE ID to a user, as in Kafka's ssl.principal.mapping.rules. DEFAULT keeps the "
        + "whole subject. Empty: the common name, or else the SPIFFE ID. Use the same rules on every node.")
    { AllowsEmpty = true, Max = 16_384 };

    public static readonly ConfigKey TokenIssuer = new("Auth:TokenIssuer", ConfigType.Url, "",
        "The OpenID Connect provider whose tokens are accepted, exactly as in their iss claim.")
    { AllowsEmpty = true };

    public static readonly ConfigKey TokenKeys = new("Auth:TokenKeys", ConfigType.Text, "",
        "The https address or the file of the provider's JSON Web Key Set. Empty: found by discovery at Auth:TokenIssuer.")
    { AllowsEmpty = true, Max = 4096 };

    public static readonly ConfigKey TokenAuthority = new("Auth:TokenAuthorityFile", ConfigType.Path, "",
        "The CAs of the provider's HTTPS certificate, as PEM. They are trusted for nothing else. Empty: those of the system.")
    { AllowsEmpty = true, HelpName = "FILE" };

    public static readonly ConfigKey TokenAudience = new("Auth:TokenAudience", ConfigType.Text, "logbroker",
        "The value that a token's aud claim must contain.")
    { Max = 1024 };

    public static readonly ConfigKey TokenClientIds = new("Auth:TokenClientIds", ConfigType.Text, "",
        "A token without an aud claim, as Amazon Cognito issues to services, is accepted if its client_id claim is one of these, "
        + "separated by commas. Empty: every token needs Auth:TokenAudience.")
    { AllowsEmpty = true, Max = 16_384 };

    public static readonly ConfigKey TokenUserClaim = new("Auth:TokenUserClaim", ConfigType.Text, "sub",
        "The claim of a token that has the user's name. Choose one that users cannot set themselves.")
    { Max = 255 };

    public static readonly ConfigKey TokenGroupsClaim = new("Auth:TokenGroupsClaim", ConfigType.Text, "",
        "The top-level claim of a token that lists the user's groups, such as groups or cognito:groups. The ACLs for Group:NAME then "
        + "apply to the members. Must be the same on every node. Empty: nobody has groups.")
    { AllowsEmpty = true, Max = 255 };

    public static readonly ConfigKey TokenClockSkew = new("Auth:TokenClockSkew", ConfigType.Duration, "30s",
        "How far the provider's clock may differ from this node's.")
    { Min = 0, Max = 3_600_000 };

    public static readonly ConfigKey AuditLog = new("Auth:AuditFile", ConfigType.Path, "",
        "The audit log of authentications, denials and changes. Every change is logged; other events are rate-limited. Empty: "
        + "audit.jsonl in the data directory, or none without authentication.")
    { AllowsEmpty = true, HelpName = "FILE" };

    /// <summary>The keys of the Tls and Auth sections, in the order of the documentation.</summary>
    internal static IReadOnlyList<ConfigKey> Sections { get; } =
    [
        TlsDirectory, TlsCertificate, TlsKey, TlsAuthority, TlsPeerDirectory, TlsRevocations, TlsClients,
        Methods, SuperUsers, PrincipalRules,
        TokenIssuer, TokenKeys, TokenAuthority, TokenAudience, TokenClientIds, TokenUserClaim, TokenGroupsClaim, TokenClockSkew, AuditLog,
    ];
}
