using System.Net;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Configuration;
using LogBroker.Server.Metrics;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Security;

/// <summary>
/// The security state that all listeners of a node share: certificates, passwords, tokens, ACLs, quotas and the audit log. It gives each
/// connection a <see cref="ClientConnection"/>, which yields the <see cref="Caller"/>. Thread-safe.
/// </summary>
public sealed class Authenticator : IDisposable
{
    private readonly ILogger _log;
    private readonly RevocationFile? _revocations;
    private volatile IAccess? _access;

    public Authenticator(SecurityOptions options, TimeProvider time, ILoggerFactory loggers)
    {
        Options = options;
        Time = time;
        _log = loggers.CreateLogger("LogBroker.Security");
        _revocations = options.Revocations is { } list ? new RevocationFile(list, time, _log) : null;
        Certificates = Watch(options.Tls);
        PeerCertificates = Watch(options.PeerTls) ?? Certificates;
        Principals = new PrincipalChecks(options, () => State, _log);
        Passwords = options.Methods.Contains(Identity.ByPassword)
            ? new Passwords(() => State, (user, mechanism) => _access?.PreviousCredentialOf(user, mechanism), time)
            : null;
        Tokens = options.Tokens is { } tokens ? new Tokens(tokens, time, _log) : null;
        Tickets = new CallerTickets(() => State);
        Quotas = new Quotas(() => State, time);
        Traffic = new NodeTraffic(time);
        Metrics = new SecurityMetrics(Certificates, PeerCertificates);
        Audit = new Audit(options.AuditFile, Metrics, time, _log);
    }

    public SecurityOptions Options { get; }

    public TimeProvider Time { get; }

    /// <summary>Null without TLS.</summary>
    public TlsCertificates? Certificates { get; }

    /// <summary>The certificates for peer connections: separate ones if configured, else <see cref="Certificates"/>.</summary>
    public TlsCertificates? PeerCertificates { get; }

    /// <summary>A problem with certificates that an operator must attend to, or null.</summary>
    public string? CertificateProblem => Certificates?.Problem ?? PeerCertificates?.Problem ?? _revocations?.Problem;

    public PrincipalChecks Principals { get; }

    /// <summary>Null when passwords are not accepted.</summary>
    public Passwords? Passwords { get; }

    /// <summary>Null when tokens are not accepted.</summary>
    public Tokens? Tokens { get; }

    public CallerTickets Tickets { get; }

    internal Quotas Quotas { get; }

    /// <summary>The connected clients and their rates.</summary>
    public NodeTraffic Traffic { get; }

    public Audit Audit { get; }

    internal SecurityMetrics Metrics { get; }

    /// <summary>This node's current users, ACLs and quotas.</summary>
    public AccessState State => _access?.State ?? AccessState.Empty;

    /// <summary>False until the node has first caught up with the users and ACLs; see <see cref="IAccess.IsKnown"/>.</summary>
    public bool IsStateKnown => _access is { IsKnown: true };

    /// <summary>Connects to the other nodes of an open broker. Called before <see cref="Open"/>.</summary>
    public void Join(IBroker broker, Func<ClusterDescription, string, NodeId?> findPeerWithoutClaim)
    {
        Tickets.Open(broker.NodeId, broker.NodeCalls);
        Principals.FindPeerWithoutClaim = claim => findPeerWithoutClaim(broker.DescribeCluster(), claim);
    }

    /// <summary>Called once the broker is open and its data directory exists. Returns an error that prevents serving, or null.</summary>
    public string? Open(IAccess access)
    {
        _access = access;
        foreach (string warning in Options.Warnings)
        {
            ConfigLog.ConfigWarning(_log, warning);
        }

        if (Options.Authenticates)
        {
            SecurityLog.Secured(_log, string.Join(", ", Options.Methods), string.Join(", ", Options.SuperUsers), Options.AuditFile);
            RestrictPermissions(Options.DataDirectory);

            // Reading IsKnown starts the check whether the metadata is up to date, so read it before the first client does.
            _ = access.IsKnown;
        }

        return Audit.Open();
    }

    /// <summary>Adds per-address quotas and TLS to a port of a listener; null is the default listener.</summary>
    public void SecurePort(ListenOptions listen, ListenerKind kind, Listener? listener = null)
    {
        listener ??= Options.DefaultListener;
        listen.Use(next => connection => AcceptAsync(connection, kind, listener, next));
        if (listener.Security.UsesTls)
        {
            bool requestsCert = Options.Methods.Contains(Identity.ByCertificate);
            new TlsPort(kind, Certificates!, Options.HandshakeTimeout, _log) { RequestsCertificate = requestsCert }.AddTo(listen);
        }
    }

    public void Dispose()
    {
        Certificates?.Dispose();
        PeerCertificates?.Dispose();
        _revocations?.Dispose();
        Tokens?.Dispose();
        Metrics.Dispose();
    }

    private TlsCertificates? Watch((TlsFiles, TlsMaterial)? tls) =>
        tls is var (files, first) ? new TlsCertificates(files, first, Time, _log) { Revocations = _revocations } : null;

    private async Task AcceptAsync(ConnectionContext connection, ListenerKind kind, Listener listener, ConnectionDelegate next)
    {
        var remote = (IPEndPoint)connection.RemoteEndPoint!;
        using var client = new ClientConnection(this, kind, AccessChecks.Normalize(remote.Address), remote.Port) { Listener = listener };
        connection.Features.Set(client);

        // HTTP is exempt: a health probe rejected by a quota would get the node restarted.
        if (kind == ListenerKind.Http || await client.ApplyAddressQuotasAsync() is null)
        {
            await next(connection);
        }
    }

    /// <summary>Denies other accounts access to the data directory: reading its records and password hashes would bypass ACLs.</summary>
    private void RestrictPermissions(string directory)
    {
        const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;
        try
        {
            if (!OperatingSystem.IsWindows() && File.GetUnixFileMode(directory) is var mode && (mode & Others) != 0)
            {
                File.SetUnixFileMode(directory, mode & ~Others);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            ConfigLog.ConfigWarning(
                _log, $"{directory} is open to all accounts of this machine, and that cannot be changed ({e.Message}): chmod o= it");
        }
    }
}
