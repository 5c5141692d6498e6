using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The trusted CAs and the client certificate, as PEM files. They are re-read for each connection, so they can be renewed at run time.
/// While they are missing or partly replaced, the last good ones are used.
/// </summary>
public sealed record TlsOptions
{
    /// <summary>The certificate authorities (CAs) that issue the brokers' certificates. Default null: those of the system.</summary>
    public string? AuthorityFile { get; init; }

    /// <summary>
    /// The client's certificate, followed by intermediate ones. By default its common name is the user. Default null: none.
    /// </summary>
    public string? CertificateFile { get; init; }

    /// <summary>The private key of <see cref="CertificateFile"/>, without a passphrase.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The files of a directory that has <c>ca.crt</c>, or <c>tls.crt</c> and <c>tls.key</c>, or all three.</summary>
    /// <exception cref="ArgumentException">It has none of them.</exception>
    public static TlsOptions FromDirectory(string directory)
    {
        ArgumentException.ThrowIfNullOrEmpty(directory);
        string full = Path.GetFullPath(directory);
        var all = new TlsOptions
        {
            AuthorityFile = Path.Combine(full, PemFiles.AuthorityName),
            CertificateFile = Path.Combine(full, PemFiles.CertificateName),
            KeyFile = Path.Combine(full, PemFiles.KeyName),
        };
        return (File.Exists(all.AuthorityFile), File.Exists(all.CertificateFile) || File.Exists(all.KeyFile)) switch
        {
            (true, true) => all,
            (true, false) => new TlsOptions { AuthorityFile = all.AuthorityFile },
            (false, true) => all with { AuthorityFile = null },
            _ => throw new ArgumentException(
                $"{directory} is not a readable directory with {PemFiles.AuthorityName}, {PemFiles.CertificateName} or {PemFiles.KeyName}; "
                + "logbroker certs create makes such directories"),
        };
    }
}
