using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>What the configuration says of TLS and identities, checked. Without anything said: neither. Immutable.</summary>
internal sealed record SecurityOptions
{
    /// <summary>The files and what they held at the start; null without a certificate.</summary>
    public (TlsFiles Files, TlsMaterial First)? Tls { get; init; }

    /// <summary>The listener of Listen:Grpc, Listen:Kafka and Listen:Http.</summary>
    public Listener DefaultListener { get; init; } = new(Listener.DefaultName, SecurityProtocol.Plaintext);

    /// <summary>True when the ports of the default listener need TLS.</summary>
    public bool EncryptsClients => DefaultListener.Security.UsesTls;

    /// <summary>How clients may prove who they are; empty when they need not.</summary>
    public string[] Methods { get; init; } = [];

    /// <summary>True when some listener authenticates, so that ACLs apply on all.</summary>
    public bool Authenticates => Methods.Length > 0;

    /// <summary>The users whom no rule limits.</summary>
    public string[] SuperUsers { get; init; } = [];

    /// <summary>Null when tokens are not taken.</summary>
    public TokenOptions? Tokens { get; init; }

    /// <summary>The audit log, or "".</summary>
    public string AuditFile { get; init; } = "";

    /// <summary>The directory that a node with authentication closes to other accounts.</summary>
    public string DataDirectory { get; init; } = "";

    /// <summary>Time for the TLS handshake.</summary>
    public TimeSpan HandshakeTime { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Lines to say at the start: what is allowed and hardly meant.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>True when the configuration names a certificate.</summary>
    public static bool HasCertificate(EffectiveConfig config) =>
        config.Text(SecurityKeys.TlsDirectory).Length + config.Text(SecurityKeys.TlsCertificate).Length > 0;

    /// <summary>True when the configuration lets clients prove who they are, on any listener.</summary>
    public static bool AsksForIdentities(EffectiveConfig config) => ListenerSecurity.AnyAuthenticates(config);

    /// <summary>What is missing for that.</summary>
    public static string HowToSecure(EffectiveConfig config) =>
        !HasCertificate(config) ? "give --tls-dir a directory that `logbroker certs create` has made"
        : config.Number(SecurityKeys.TlsClients) == 0 ? "remove Tls:Clients=false"
        : config[SecurityKeys.Methods].Origin == ConfigOrigin.Default ? "give a listener SASL_SSL in Listeners:Security"
        : "remove Auth:Methods=none";

    /// <summary>Reads and checks; of no use when a fault was added.</summary>
    public static SecurityOptions From(EffectiveConfig config, ClusterOptions? cluster, ListenerPort[] ports, List<ConfigFault> faults)
    {
        Listener listener = ListenerSecurity.Of(config, Listener.DefaultName);
        bool encrypts = listener.Security.UsesTls;
        TlsFiles? files = HasCertificate(config) ? FilesOf(config, cluster, encrypts) : null;
        var hosts = ports.Where(port => port.Listener.Security.UsesTls).Select(port => port.Advertised.Host).Where(host => host.Length > 0);
        files = files is null ? null : files with { ClientHosts = [.. files.ClientHosts, .. hosts] };
        string[] methods = AsksForIdentities(config) ? MethodsOf(config, files, faults) : [];
        string[] superUsers = [.. ListOf(config, SecurityKeys.SuperUsers).Select(WithoutPrefix)];

        // Who sets one of these believes that the node is secured.
        ConfigKey[] idle = AsksForIdentities(config) ? [] : [SecurityKeys.Methods, SecurityKeys.SuperUsers, SecurityKeys.TokenIssuer];
        idle = files is null ? [.. idle, SecurityKeys.TlsKey, SecurityKeys.TlsAuthority, SecurityKeys.PeerTls] : idle;
        faults.AddRange(idle
            .Where(key => config[key].Origin != ConfigOrigin.Default && config.Text(key) is not ("" or Identity.ByNothing))
            .Select(key => config.Fault(key, $"has no effect without {(encrypts ? "authentication" : "TLS")}", HowToSecure(config))));

        string data = Path.GetFullPath(config.Text(ConfigTable.DataDirectory));
        var tls = files is null ? null : Read(config, files, faults);
        return new SecurityOptions
        {
            Tls = tls,
            DefaultListener = listener,
            Methods = methods,
            SuperUsers = superUsers,
            Tokens = methods.Contains(Identity.ByToken) ? TokensOf(config, faults) : null,
            AuditFile = config.Text(SecurityKeys.AuditFile) is { Length: > 0 } file ? Path.GetFullPath(file)
                : methods.Length > 0 ? Path.Combine(data, "audit.jsonl")
                : "",
            DataDirectory = data,
            HandshakeTime = config.Duration(ConfigTable.HandshakeTimeout),
            Warnings = [.. WarningsOf(tls is null ? null : files, lacksSuperUser: methods.Length > 0 && superUsers.Length == 0)],
        };
    }

    private static string WithoutPrefix(string user) =>
        user.StartsWith(AccessRule.UserPrefix, StringComparison.Ordinal) ? user[AccessRule.UserPrefix.Length..] : user;

    /// <summary>The entries of a value that commas separate.</summary>
    public static string[] ListOf(EffectiveConfig config, ConfigKey key) =>
        config.Text(key).Split([',', ';'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static TlsFiles FilesOf(EffectiveConfig config, ClusterOptions? cluster, bool encryptsClients)
    {
        string directory = config.Text(SecurityKeys.TlsDirectory);
        string FileOf(ConfigKey key, string name) =>
            config.Text(key) is { Length: > 0 } file ? file : directory.Length > 0 ? Path.Combine(directory, name) : "";

        string authority = FileOf(SecurityKeys.TlsAuthority, PemFiles.AuthorityName);
        bool hasAuthority = config.Text(SecurityKeys.TlsAuthority).Length > 0 || cluster is not null || File.Exists(authority);
        var self = new NodeId((int)config.Number(ConfigTable.NodeId));
        string[] told = [config.Text(ConfigTable.NodeAdvertisedGrpc), config.Text(ConfigTable.NodeAdvertisedKafka)];
        string[] hosts = [.. told.Select(address => address.Length > 0 ? HostPort.HostOf(address) : config.Text(ConfigTable.NodeHost))];
        return new TlsFiles(
            FileOf(SecurityKeys.TlsCertificate, PemFiles.CertificateName),
            FileOf(SecurityKeys.TlsKey, PemFiles.KeyName),
            hasAuthority ? authority : "")
        {
            Node = cluster is null ? null : (self, cluster.OwnAddress is { } own ? HostPort.HostOf(own) : null),
            ClientHosts = encryptsClients ? [.. hosts.Where(host => Uri.CheckHostName(host) != UriHostNameType.Unknown)] : [],
        };
    }

    private static (TlsFiles, TlsMaterial)? Read(EffectiveConfig config, TlsFiles files, List<ConfigFault> faults)
    {
        ConfigKey key = config.Text(SecurityKeys.TlsCertificate).Length > 0 ? SecurityKeys.TlsCertificate : SecurityKeys.TlsDirectory;
        if (files.Key.Length == 0 || (files.Node is not null && files.Authority.Length == 0))
        {
            faults.Add(files.Key.Length == 0
                ? config.Fault(key, "comes without its key", "name it with --tls-key")
                : config.Fault(key, "comes without the authority by which peers are checked", "name it with --tls-ca"));
            return null;
        }

        try
        {
            return (files, files.Read(TimeProvider.System.GetUtcNow()));
        }
        catch (InvalidDataException e)
        {
            faults.Add(config.Fault(key, $"cannot be used: {e.Message}", "`logbroker certs` creates and renews certificates"));
            return null;
        }
    }

    private static string[] MethodsOf(EffectiveConfig config, TlsFiles? files, List<ConfigFault> faults)
    {
        string? ProblemOf(string method) => method switch
        {
            Identity.ByPassword => null,
            Identity.ByCertificate => files?.Authority.Length > 0 ? null : "needs Tls:AuthorityFile",
            Identity.ByToken => config.Text(SecurityKeys.TokenIssuer).Length > 0 ? null : "needs Auth:TokenIssuer",
            _ => "is no method",
        };

        string[] asked = [.. ListOf(config, SecurityKeys.Methods).Select(method => method.ToLowerInvariant())];
        faults.AddRange(asked.Where(method => ProblemOf(method) is not null).Select(method => config.Fault(
            SecurityKeys.Methods,
            $"has {ShownValue.Of(method)}, which {ProblemOf(method)}",
            "give certificate, password, token; or none")));
        string[] all = [Identity.ByCertificate, Identity.ByPassword, Identity.ByToken];
        return [.. all.Where(method => ProblemOf(method) is null && (asked.Length == 0 || asked.Contains(method)))];
    }

    private static TokenOptions TokensOf(EffectiveConfig config, List<ConfigFault> faults)
    {
        string issuer = config.Text(SecurityKeys.TokenIssuer);
        if (new Uri(issuer) is { Scheme: "http", IsLoopback: false })
        {
            faults.Add(config.Fault(SecurityKeys.TokenIssuer, "would have signing keys fetched without TLS", "give an https address"));
        }

        faults.AddRange(((ConfigKey[])[SecurityKeys.TokenAudience, SecurityKeys.TokenUserClaim])
            .Where(key => config.Text(key).Length == 0)
            .Select(key => config.Fault(key, "is empty, so no token would be taken", "give what the provider's tokens have")));
        return new TokenOptions(
            issuer,
            config.Text(SecurityKeys.TokenAudience),
            config.Text(SecurityKeys.TokenUserClaim),
            config.Duration(SecurityKeys.TokenClockSkew));
    }

    private static IEnumerable<string> WarningsOf(TlsFiles? files, bool lacksSuperUser)
    {
        if (files is not null && !OperatingSystem.IsWindows() && File.GetUnixFileMode(files.Key).HasFlag(UnixFileMode.OtherRead))
        {
            yield return $"{files.Key} can be read by every account of this machine: chmod 600 it";
        }

        if (lacksSuperUser)
        {
            yield return "there is no super user, so nobody can create the first access rule: name one with --super-user";
        }
    }
}
