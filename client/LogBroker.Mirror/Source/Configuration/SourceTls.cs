using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Source.Configuration;

/// <summary>The <c>ssl.*</c> settings, and the validation of a broker's certificate.</summary>
internal sealed class SourceTls(JavaProperties properties)
{
    private readonly X509Certificate2Collection? _trusted = CertificateStores.ReadTrustStore(properties);
    private readonly SslStreamCertificateContext? _identity = CertificateStores.ReadKeyStore(properties);
    private readonly bool _checksHostName = properties["ssl.endpoint.identification.algorithm"]?.ToUpperInvariant() is not ("" or "NONE");

    /// <summary>The options of a handshake, which throws <see cref="SourceException"/> for an untrusted certificate.</summary>
    public SslClientAuthenticationOptions For(string host) => new()
    {
        TargetHost = host,
        AllowTlsResume = false,
        CertificateChainPolicy = _trusted is null ? null : CertificateChecks.PolicyOf(_trusted),
        ClientCertificateContext = _identity,
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) => ProblemOf(certificate, chain, errors) is { } problem
            ? throw new SourceException(SourceFailure.Authentication, $"the source at {host} is not trusted: {problem}")
            : true,
    };

    private string? ProblemOf(X509Certificate? presented, X509Chain? chain, SslPolicyErrors errors)
    {
        if (presented is not X509Certificate2 certificate)
        {
            return "it has no certificate";
        }

        // Java also trusts a broker's own certificate in the store, without its CA.
        bool isPinned = _trusted is not null && _trusted.Any(trusted => trusted.RawData.SequenceEqual(certificate.RawData));
        SslPolicyErrors chainErrors = errors & ~SslPolicyErrors.RemoteCertificateNameMismatch;
        if (!isPinned && CertificateChecks.ProblemOf(certificate, chain, chainErrors) is { } problem)
        {
            return problem + (_trusted is null ? "; set ssl.truststore.location to a file with its CA" : "; check ssl.truststore.location");
        }

        return _checksHostName && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            ? CertificateChecks.ProblemOf(certificate, null, SslPolicyErrors.RemoteCertificateNameMismatch)
                + "; use one of them, or set ssl.endpoint.identification.algorithm to an empty value"
            : null;
    }
}
