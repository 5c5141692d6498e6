using LogBroker.Protocol;
using LogBroker.Server.Configuration;

namespace LogBroker.Server.Security;

/// <summary>The validated TLS and authentication settings. Both are off by default. Immutable.</summary>
public sealed record SecurityOptions
{
    /// <summary>The TLS files, and their contents at startup (<c>First</c>); null without a certificate.</summary>
    public (TlsFiles Files, TlsMaterial First)? Tls { get; init; }

    /// <summary>The same for peer connections; null when they use <see cref="Tls"/>.</summary>
    public (TlsFiles Files, TlsMaterial First)? PeerTls { get; init; }

    /// <summary>The revoked certificates at the start, or null.</summary>
    internal RevocationList? Revocations { get; init; }

    /// <summary>Maps a client certificate to a user name.</summary>
    internal PrincipalMapping Principals { get; init; } = new("");

    /// <summary>The listener of Listen:Grpc, Listen:Kafka and Listen:Http.</summary>
    public Listener DefaultListener { get; init; } = new(Listener.DefaultName, SecurityProtocol.Plaintext);

    /// <summary>True when the ports of the default listener need TLS.</summary>
    public bool EncryptsClients => DefaultListener.Security.UsesTls;

    /// <summary>The allowed authentication methods; empty when authentication is off.</summary>
    public string[] Methods { get; init; } = [];

    /// <summary>True when at least one listener authenticates. ACLs then apply on all listeners.</summary>
    public bool Authenticates => Methods.Length > 0;

    /// <summary>The users that bypass ACLs.</summary>
    public string[] SuperUsers { get; init; } = [];

    /// <summary>Null when tokens are not accepted.</summary>
    internal TokenOptions? Tokens { get; init; }

    /// <summary>The claim that lists a token's groups; "" if nobody has groups.</summary>
    public string GroupsClaim => Tokens?.GroupsClaim ?? "";

    /// <summary>The bytes that listeners allow for a token, on top of their limits for unauthenticated requests.</summary>
    public int TokenBytesMax => Tokens is null ? 0 : Limits.TokenBytesMax;

    /// <summary>The path of the audit log; "" for none.</summary>
    public string AuditFile { get; init; } = "";

    /// <summary>The data directory. A node with authentication makes it inaccessible to other accounts.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>Time for the TLS handshake.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Startup warnings about settings that are valid but probably unintended.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>True when the configuration names a certificate.</summary>
    public static bool HasCertificate(EffectiveConfig config) =>
        config.Text(SecurityKeys.TlsDirectory).Length + config.Text(SecurityKeys.TlsCertificate).Length > 0;

    /// <summary>Returns advice on how to enable authentication.</summary>
    internal static string HowToSecure(EffectiveConfig config)
    {
        if (!HasCertificate(config))
        {
            return "give --tls-dir a directory that `logbroker certs create` has created";
        }

        if (config.Number(SecurityKeys.TlsClients) == 0)
        {
            return "remove Tls:Clients=false";
        }

        if (config[SecurityKeys.Methods].Origin == ConfigOrigin.Default)
        {
            return "give a listener SASL_SSL in Listeners:Security";
        }

        return "remove Auth:Methods=none";
    }

    /// <summary>Reads and validates. The result is unusable if an error was added.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="node">The id and the peer host that the certificate for peers must name; null for a single node.</param>
    /// <param name="hosts">The hosts that named listeners with TLS advertise.</param>
    /// <param name="errors">Receives what is wrong.</param>
    public static SecurityOptions From(EffectiveConfig config, (NodeId, string?)? node, IEnumerable<string> hosts, List<ConfigError> errors)
    {
        Listener listener = ListenerSecurity.Of(config, Listener.DefaultName);
        bool encrypts = listener.Security.UsesTls;
        TlsFiles? peerFiles = HasCertificate(config) ? PeerFilesOf(config, node) : null;
        TlsFiles? files = HasCertificate(config) ? FilesOf(config, peerFiles is null ? node : null, encrypts) : null;
        if (files is not null)
        {
            files = files with { ClientHosts = [.. files.ClientHosts, .. hosts] };
        }

        bool authenticates = ListenerSecurity.AnyAuthenticates(config);
        string[] methods = authenticates ? MethodsOf(config, files, errors) : [];
        if (files is not null)
        {
            files = files with { AuthenticatesClients = methods.Contains(Identity.ByCertificate) };
        }

        string[] superUsers = IdentityConfig.SuperUsersOf(config);
        PrincipalMapping principals = IdentityConfig.MappingOf(config, errors);
        errors.AddRange(IdentityConfig.CheckIneffectiveKeys(config));

        // Reject keys that are set but have no effect: the operator would wrongly believe that the node is secured.
        ConfigKey[] ineffective = authenticates ? [] : [SecurityKeys.Methods, SecurityKeys.SuperUsers, SecurityKeys.TokenIssuer];
        if (files is null)
        {
            ineffective = [.. ineffective, SecurityKeys.TlsKey, SecurityKeys.TlsAuthority, SecurityKeys.PeerTls];
            ineffective = [.. ineffective, SecurityKeys.TlsPeerDirectory, SecurityKeys.TlsRevocations, SecurityKeys.PrincipalRules];
        }

        errors.AddRange(ineffective
            .Where(key => config[key].Origin != ConfigOrigin.Default && config.Text(key) is not ("" or Identity.NoMethod))
            .Select(key => config.Error(key, $"has no effect without {(encrypts ? "authentication" : "TLS")}", HowToSecure(config))));

        string data = Path.GetFullPath(config.Text(ConfigTable.DataDirectory));
        ConfigKey certKey = config.Text(SecurityKeys.TlsCertificate).Length > 0 ? SecurityKeys.TlsCertificate : SecurityKeys.TlsDirectory;
        var tls = files is null ? null : Read(config, certKey, files, errors);
        var peerTls = peerFiles is null ? null : Read(config, SecurityKeys.TlsPeerDirectory, peerFiles, errors);
        return new SecurityOptions
        {
            Tls = tls,
            PeerTls = peerTls,
            Revocations = files is null ? null : IdentityConfig.RevocationsOf(config, errors),
            Principals = principals,
            DefaultListener = listener,
            Methods = methods,
            SuperUsers = superUsers,
            Tokens = methods.Contains(Identity.ByToken) ? IdentityConfig.TokensOf(config, errors) : null,
            AuditFile = config.Text(SecurityKeys.AuditLog) is { Length: > 0 } file ? Path.GetFullPath(file)
                : methods.Length > 0 ? Path.Combine(data, "audit.jsonl")
                : "",
            DataDirectory = data,
            HandshakeTimeout = config.Duration(ConfigTable.HandshakeTimeout),
            Warnings =
            [
                .. WarningsOf(tls, lacksSuperUser: methods.Length > 0 && superUsers.Length == 0),
                .. WarningsOf(peerTls, lacksSuperUser: false),
                .. IdentityConfig.WarningsOf(superUsers, principals),
            ],
        };
    }

    private static TlsFiles FilesOf(EffectiveConfig config, (NodeId, string?)? node, bool encryptsClients)
    {
        string directory = config.Text(SecurityKeys.TlsDirectory);
        string FileOf(ConfigKey key, string name) =>
            config.Text(key) is { Length: > 0 } file ? file : directory.Length > 0 ? Path.Combine(directory, name) : "";

        string authority = FileOf(SecurityKeys.TlsAuthority, PemFiles.AuthorityName);
        bool hasAuthority = config.Text(SecurityKeys.TlsAuthority).Length > 0 || node is not null || File.Exists(authority);
        string[] advertised = [config.Text(ConfigTable.NodeAdvertisedGrpc), config.Text(ConfigTable.NodeAdvertisedKafka)];
        string[] hosts =
            [.. advertised.Select(address => address.Length > 0 ? HostPort.HostOf(address) : config.Text(ConfigTable.NodeHost))];
        return new TlsFiles(
            FileOf(SecurityKeys.TlsCertificate, PemFiles.CertificateName),
            FileOf(SecurityKeys.TlsKey, PemFiles.KeyName),
            hasAuthority ? authority : "")
        {
            Node = node,
            IsAuthorityImplicit = config.Text(SecurityKeys.TlsAuthority).Length == 0,
            IsForClientsOnly = config.Text(SecurityKeys.TlsPeerDirectory).Length > 0,
            ClientHosts = encryptsClients ? [.. hosts.Where(host => Uri.CheckHostName(host) != UriHostNameType.Unknown)] : [],
        };
    }

    private static TlsFiles? PeerFilesOf(EffectiveConfig config, (NodeId, string?)? node)
    {
        string directory = config.Text(SecurityKeys.TlsPeerDirectory);
        string FileOf(string name) => Path.Combine(directory, name);
        return directory.Length == 0 ? null
            : new(FileOf(PemFiles.CertificateName), FileOf(PemFiles.KeyName), FileOf(PemFiles.AuthorityName))
            {
                Node = node,
            };
    }

    private static (TlsFiles, TlsMaterial)? Read(EffectiveConfig config, ConfigKey key, TlsFiles files, List<ConfigError> errors)
    {
        if (files.Key.Length == 0 || (files.Node is not null && files.CaFile.Length == 0))
        {
            errors.Add(files.Key.Length == 0
                ? config.Error(key, "has no private key", "set it with --tls-key")
                : config.Error(key, "has no CA to verify peers with", "give --tls-ca or --peer-tls-dir"));
            return null;
        }

        try
        {
            return (files, files.Read(TimeProvider.System.GetUtcNow()));
        }
        catch (InvalidDataException e)
        {
            errors.Add(config.Error(key, $"cannot be used: {e.Message}", "`logbroker certs` creates and renews certificates"));
            return null;
        }
    }

    private static string[] MethodsOf(EffectiveConfig config, TlsFiles? files, List<ConfigError> errors)
    {
        string? ProblemOf(string method) => method switch
        {
            Identity.ByPassword => null,
            Identity.ByCertificate => files?.CaFile.Length > 0 ? null : "needs Tls:AuthorityFile",
            Identity.ByToken => config.Text(SecurityKeys.TokenIssuer).Length > 0 ? null : "needs Auth:TokenIssuer",
            _ => "is not an authentication method",
        };

        string[] requested = [.. config.List(SecurityKeys.Methods).Select(method => method.ToLowerInvariant())];
        errors.AddRange(requested.Where(method => ProblemOf(method) is not null).Select(method => config.Error(
            SecurityKeys.Methods,
            $"has {ShownValue.Of(method)}, which {ProblemOf(method)}",
            "give certificate, password, token; or none")));
        string[] all = [Identity.ByCertificate, Identity.ByPassword, Identity.ByToken];
        return [.. all.Where(method => ProblemOf(method) is null && (requested.Length == 0 || requested.Contains(method)))];
    }

    private static IEnumerable<string> WarningsOf((TlsFiles Files, TlsMaterial First)? tls, bool lacksSuperUser)
    {
        if (tls?.First.Warning is { } warning)
        {
            yield return warning;
        }

        if (tls?.Files is { } files && !OperatingSystem.IsWindows() && File.GetUnixFileMode(files.Key).HasFlag(UnixFileMode.OtherRead))
        {
            yield return $"{files.Key} can be read by every account of this machine: chmod 600 it";
        }

        if (lacksSuperUser)
        {
            yield return "there is no super user, so the first ACL cannot be created: name one with --super-user";
        }
    }
}
