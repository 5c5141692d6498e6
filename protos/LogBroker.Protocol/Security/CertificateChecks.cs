using System.Formats.Asn1;
using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace LogBroker.Protocol;

/// <summary>Validates the remote certificate for brokers and clients, and explains .NET's validation errors.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CertificateChecks
{
    /// <summary>A node's certificate has this URI, followed by the node id, among its subject alternative names.</summary>
    public const string NodeUriPrefix = "urn:logbroker:node:";

    private static readonly Asn1Tag UriName = new(TagClass.ContextSpecific, 6);

    /// <summary>Trusts only these CAs, and never fetches from URLs in a certificate.</summary>
    public static X509ChainPolicy PolicyOf(X509Certificate2Collection authorities)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }

    /// <summary>Why a handshake does not trust a certificate, or null when it does.</summary>
    public static string? ProblemOf(X509Certificate2 certificate, X509Chain? chain, SslPolicyErrors errors) =>
        errors == SslPolicyErrors.None ? null : PathProblemOf(certificate, chain is null ? null : CertificatePath.Of(chain), errors);

    /// <summary>As <see cref="ProblemOf"/>, for a path that is already built.</summary>
    public static string? PathProblemOf(X509Certificate2 certificate, CertificatePath? path, SslPolicyErrors errors)
    {
        if (path is { IsTrusted: true } && (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) == SslPolicyErrors.None)
        {
            return null;
        }

        X509ChainStatusFlags flags = path?.Errors ?? X509ChainStatusFlags.NoError;
        const X509ChainStatusFlags Foreign =
            X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.NotSignatureValid;
        string problem = flags switch
        {
            _ when (flags & Foreign) != 0 && certificate.Subject == certificate.Issuer => "is self-signed",
            _ when (flags & Foreign) != 0 => $"was issued by {ShownValue.Of(certificate.Issuer)}, which is not a trusted authority",
            _ when flags.HasFlag(X509ChainStatusFlags.NotTimeValid) =>
                TimeProblemOf(certificate, DateTimeOffset.UtcNow) ?? "has a CA certificate that has expired or is not valid yet",
            _ when flags.HasFlag(X509ChainStatusFlags.NotValidForUsage) => "has no extended key usage for this end of a connection",
            X509ChainStatusFlags.NoError => $"is for other hosts: {string.Join(", ", HostsOf(certificate).DefaultIfEmpty("none"))}",
            _ => $"is not valid: {flags}",
        };
        return $"the certificate {ShownValue.Of(certificate.Subject)} {problem}";
    }

    /// <summary>"expired at …", "is not valid before …", or null.</summary>
    public static string? TimeProblemOf(X509Certificate2 certificate, DateTimeOffset now) =>
        now > certificate.NotAfter ? $"expired at {certificate.NotAfter.ToUniversalTime():u}"
        : now < certificate.NotBefore ? $"is not valid before {certificate.NotBefore.ToUniversalTime():u}"
        : null;

    /// <summary>The host names and addresses that a certificate is for.</summary>
    public static IEnumerable<string> HostsOf(X509Certificate2 certificate) => certificate.Extensions
        .OfType<X509SubjectAlternativeNameExtension>()
        .SelectMany(names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(address => address.ToString())));

    /// <summary>The node that a certificate names by <see cref="NodeUriPrefix"/>, or null.</summary>
    public static NodeId? NodeOf(X509Certificate2 certificate)
    {
        foreach (string uri in UrisOf(certificate))
        {
            if (uri.StartsWith(NodeUriPrefix, StringComparison.Ordinal)
                && int.TryParse(uri.AsSpan(NodeUriPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int node))
            {
                return new NodeId(node);
            }
        }

        return null;
    }

    /// <summary>The URIs among a certificate's subject alternative names.</summary>
    public static IEnumerable<string> UrisOf(X509Certificate2 certificate)
    {
        foreach (X509Extension extension in certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>())
        {
            AsnReader names = new AsnReader(extension.RawData, AsnEncodingRules.BER).ReadSequence();
            while (names.HasData)
            {
                if (names.PeekTag() != UriName)
                {
                    names.ReadEncodedValue();
                    continue;
                }

                yield return names.ReadCharacterString(UniversalTagNumber.IA5String, UriName);
            }
        }
    }
}
