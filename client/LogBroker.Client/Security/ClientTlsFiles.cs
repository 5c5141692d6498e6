using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client;

/// <summary>The client does not trust a server's certificate. Trying again does not help.</summary>
internal sealed class UntrustedServerException(string message) : AuthenticationException(message);

/// <summary>The last good content of the files that <see cref="TlsOptions"/> name. Thread-safe.</summary>
internal sealed class ClientTlsFiles
{
    private readonly TlsOptions _files;
    private volatile X509Certificate2Collection? _authorities;
    private volatile SslStreamCertificateContext? _identity;

    /// <exception cref="ArgumentException">A file is missing or cannot be used.</exception>
    public ClientTlsFiles(TlsOptions files)
    {
        _files = files;
        if (files.AuthorityFile is "" || files.CertificateFile is "" || files.KeyFile is "")
        {
            throw new ArgumentException("Tls: AuthorityFile, CertificateFile or KeyFile is empty; name a file, or leave it out");
        }

        if ((files.CertificateFile is null) != (files.KeyFile is null))
        {
            throw new ArgumentException($"Tls: only {files.CertificateFile ?? files.KeyFile} is named; name a certificate and its key");
        }

        if (Read() is { } problem)
        {
            throw new ArgumentException("Tls: " + problem);
        }
    }

    /// <summary>The options of a new connection.</summary>
    public SslClientAuthenticationOptions ForConnection(ILogger log)
    {
        if (Read() is { } problem)
        {
            LogEvents.TlsFilesKept(log, problem);
        }

        return new SslClientAuthenticationOptions
        {
            // A resumed session would keep the certificates of the previous one.
            AllowTlsResume = false,
            CertificateChainPolicy = _authorities is { } authorities ? CertificateChecks.PolicyOf(authorities) : null,
            ClientCertificateContext = _identity,
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) => Validate(certificate, chain, errors),
        };
    }

    /// <summary>Returns true, or throws so that the caller learns the cause.</summary>
    private bool Validate(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        string? problem = certificate is X509Certificate2 shown
            ? CertificateChecks.ProblemOf(shown, chain, errors)
            : "the server has no certificate";
        if (problem is null)
        {
            return true;
        }

        string advice = chain is not null && CertificatePath.Of(chain).IsTrusted ? "use one of them, or add this name to the certificate"
            : _files.AuthorityFile is { } file ? $"this client trusts the authorities in {file}"
            : "this client trusts the system's authorities, because no file of authorities is named";
        throw new UntrustedServerException($"{problem}; {advice}");
    }

    /// <summary>Loads the valid files, and returns the problem with the others or null.</summary>
    private string? Read()
    {
        string? ofAuthorities = ProblemOf(_files.AuthorityFile, file => _authorities = PemFiles.ReadCertificates(file));
        return ProblemOf(_files.CertificateFile, file => _identity = PemFiles.ReadIdentity(file, _files.KeyFile!)) ?? ofAuthorities;
    }

    private static string? ProblemOf(string? file, Action<string> read)
    {
        try
        {
            if (file is not null)
            {
                read(file);
            }

            return null;
        }
        catch (InvalidDataException e)
        {
            return e.Message;
        }
    }
}
