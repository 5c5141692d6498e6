using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Security;

/// <summary>The log lines about TLS, identities and permissions; event ids 1070 to 1089 never change their meaning.</summary>
internal static partial class SecurityLog
{
    [LoggerMessage(1070, LogLevel.Information,
        "New connections use the certificate {Subject}, serial {Serial}, valid until {Until:u}; trusted CAs: {Authorities}")]
    public static partial void CertificateInUse(ILogger logger, string subject, string serial, DateTimeOffset until, int authorities);

    [LoggerMessage(1071, LogLevel.Warning, "The changed certificate files are not used; keeping the previous ones: {Why}")]
    public static partial void CertificateRefused(ILogger logger, string why);

    [LoggerMessage(1072, LogLevel.Warning, "Closed a connection to the {Door} port from {Client}: {Why} ({Suppressed} more not logged)")]
    public static partial void ConnectionClosed(ILogger logger, string door, string client, string why, long suppressed);

    [LoggerMessage(1073, LogLevel.Warning, "Refused a client at the {Door} port from {Client}: {Why}")]
    public static partial void Refused(ILogger logger, string door, string client, string why);

    [LoggerMessage(1074, LogLevel.Warning, "The identity provider is unreachable at {Address}: {Why}. The {Keys} known keys stay in use")]
    public static partial void ProviderUnreachable(ILogger logger, string address, string why, int keys);

    [LoggerMessage(1075, LogLevel.Error, "The audit log {File} cannot be written: {Why} ({Suppressed} more events are lost)")]
    public static partial void AuditFailed(ILogger logger, string file, string why, long suppressed);

    [LoggerMessage(1076, LogLevel.Information, "Clients authenticate by {Methods}; super users: {SuperUsers}; audit log: {File}")]
    public static partial void Secured(ILogger logger, string methods, string superUsers, string file);

    [LoggerMessage(1080, LogLevel.Information, "Loaded the revocation list {File}; revoked certificates: {Count}")]
    public static partial void RevocationsInUse(ILogger logger, string file, int count);
}
