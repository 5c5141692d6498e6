using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A cluster's address, TLS files and credentials as text: an entry of <see cref="ProfileFile"/>, or the environment variables that each
/// property names. A null property is unset.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClientProfile
{
    /// <summary><see cref="LogBrokerClientOptions.Servers"/>; <c>LOGBROKER_SERVERS</c>.</summary>
    public string? Servers { get; init; }

    /// <summary>Whether TLS is used; if unset, whenever files or credentials are given. <c>LOGBROKER_TLS</c>.</summary>
    public bool? Tls { get; init; }

    /// <summary><see cref="LogBrokerClientOptions.SaslPlaintext"/>: credentials imply no TLS. <c>LOGBROKER_SASL_PLAINTEXT</c>.</summary>
    public bool? SaslPlaintext { get; init; }

    /// <summary>For <see cref="TlsOptions.FromDirectory"/>; an explicitly named file takes precedence. <c>LOGBROKER_TLS_DIR</c>.</summary>
    public string? TlsDirectory { get; init; }

    /// <summary><see cref="TlsOptions.AuthorityFile"/>; <c>LOGBROKER_TLS_CA</c>.</summary>
    public string? AuthorityFile { get; init; }

    /// <summary><see cref="TlsOptions.CertificateFile"/>; <c>LOGBROKER_TLS_CERT</c>.</summary>
    public string? CertificateFile { get; init; }

    /// <summary><see cref="TlsOptions.KeyFile"/>; <c>LOGBROKER_TLS_KEY</c>.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The user whose password is given; <c>LOGBROKER_USER</c>.</summary>
    public string? User { get; init; }

    /// <summary>The password; <c>LOGBROKER_PASSWORD</c>.</summary>
    public string? Password { get; init; }

    /// <summary>A file with the password, which is read once; <c>LOGBROKER_PASSWORD_FILE</c>.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>For <see cref="Credentials.Token"/>; <c>LOGBROKER_TOKEN</c>.</summary>
    public string? Token { get; init; }

    /// <summary>For <see cref="Credentials.TokenFile"/>; <c>LOGBROKER_TOKEN_FILE</c>.</summary>
    public string? TokenFile { get; init; }

    /// <summary>Fills unset properties from the environment, then from a profile. A profile applies only to its own servers.</summary>
    /// <param name="profile">The profile's name; null for <c>LOGBROKER_PROFILE</c>, else the current one, if there is one.</param>
    /// <param name="environment">Reads a variable; null for those of the process.</param>
    /// <exception cref="ArgumentException">A variable is invalid, or the named profile does not exist or is for other servers.</exception>
    /// <exception cref="FormatException">A list of servers is malformed.</exception>
    /// <exception cref="InvalidDataException">The profile file cannot be used.</exception>
    public ClientProfile Complete(string? profile = null, Func<string, string?>? environment = null) =>
        ProfileLayers.Complete(this, profile, environment ?? Environment.GetEnvironmentVariable);

    /// <summary>Creates client options with these servers, files and credentials.</summary>
    /// <exception cref="ArgumentException">A setting is missing, conflicts with another or cannot be read.</exception>
    public LogBrokerClientOptions ToOptions()
    {
        Credentials? credentials = ToCredentials();
        bool needsTls = (credentials is not null && SaslPlaintext != true)
            || (TlsDirectory ?? AuthorityFile ?? CertificateFile ?? KeyFile) is not null;
        if (needsTls && Tls == false)
        {
            throw new ArgumentException("TLS is set to false (LOGBROKER_TLS), but certificates or credentials are named, which need it; "
                + "for a SASL_PLAINTEXT listener set LOGBROKER_SASL_PLAINTEXT=true");
        }

        TlsOptions found = TlsDirectory is null ? new TlsOptions() : TlsOptions.FromDirectory(TlsDirectory);
        var tls = new TlsOptions
        {
            AuthorityFile = AuthorityFile ?? found.AuthorityFile,
            CertificateFile = CertificateFile ?? found.CertificateFile,
            KeyFile = KeyFile ?? found.KeyFile,
        };
        var options = new LogBrokerClientOptions
        {
            Tls = (Tls ?? needsTls) ? tls : null,
            Credentials = credentials,
            SaslPlaintext = SaslPlaintext == true,
        };
        return Servers is null ? options : options with { Servers = Servers };
    }

    /// <summary>Returns the servers, without any secret.</summary>
    public override string ToString() => $"profile for {Servers ?? "the default servers"}";

    private Credentials? ToCredentials() => (User, Password, PasswordFile, Token, TokenFile) switch
    {
        (null, null, null, null, null) => null,
        ({ } user, { } password, null, null, null) => Credentials.Password(user, password),
        ({ } user, null, { } file, null, null) => Credentials.Password(user, SecretText.ReadFile(file, "password")),
        (null, null, null, { } token, null) => Credentials.Token(token),
        (null, null, null, null, { } file) => Credentials.TokenFile(file),
        ({ } user, null, null, null, null) =>
            throw new ArgumentException($"user {ShownValue.Of(user.Split(':')[0])} has no password; give one, or a password file"),
        (null, _, _, null, null) => throw new ArgumentException("a password is given without a user; name the user"),
        _ => throw new ArgumentException(
            "several credentials are given; keep one: a user and a password, a user and a password file, a token, or a token file"),
    };
}
