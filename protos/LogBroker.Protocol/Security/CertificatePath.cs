using System.Security.Cryptography.X509Certificates;

namespace LogBroker.Protocol;

/// <summary>
/// The path from a certificate to its trust anchor. .NET ends a path only at a self-signed root. Here any trusted certificate ends it
/// (RFC 5280, section 6.1), so an issuing CA can be trusted without trusting its root, or the root's other CAs.
/// </summary>
/// <param name="Certificates">Copies of the certificates, from the leaf to the anchor.</param>
/// <param name="Errors">The reasons why the path is not valid.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CertificatePath(IReadOnlyList<X509Certificate2> Certificates, X509ChainStatusFlags Errors)
{
    /// <summary>True when the path is valid and ends at a trust anchor.</summary>
    public bool IsTrusted => Errors == X509ChainStatusFlags.NoError && Certificates.Count > 0;

    /// <summary>Builds and validates the path of a certificate.</summary>
    public static CertificatePath Build(
        X509Certificate2 certificate, IEnumerable<X509Certificate2> intermediates, X509Certificate2Collection anchors)
    {
        using var chain = new X509Chain { ChainPolicy = CertificateChecks.PolicyOf(anchors) };
        chain.ChainPolicy.ExtraStore.AddRange(intermediates.ToArray());
        chain.Build(certificate);
        return Of(chain);
    }

    /// <summary>The path of a chain that was built with <see cref="CertificateChecks.PolicyOf"/>.</summary>
    public static CertificatePath Of(X509Chain chain)
    {
        CertificatePath whole = Of(chain.ChainElements, ErrorsOf(chain.ChainStatus));
        if (whole.IsTrusted)
        {
            return whole;
        }

        CertificatePath[] shorter =
        [
            .. whole.Certificates.SelectMany((shown, depth) => chain.ChainPolicy.CustomTrustStore
                .Where(anchor => HaveSameNameAndKey(anchor, shown))
                .Select(anchor => whole.EndAt(anchor, depth, chain.ChainPolicy))),
        ];
        return Array.Find(shorter, path => path.IsTrusted) ?? shorter.FirstOrDefault(whole);
    }

    /// <summary>True for two certificates of one CA, such as a renewed or a cross-signed one.</summary>
    public static bool HaveSameNameAndKey(X509Certificate2 one, X509Certificate2 other) =>
        one.Subject == other.Subject && one.GetPublicKey().AsSpan().SequenceEqual(other.GetPublicKey());

    private static CertificatePath Of(IEnumerable<X509ChainElement> elements, X509ChainStatusFlags errors) =>
        new([.. elements.Select(element => new X509Certificate2(element.Certificate))], errors);

    private static X509ChainStatusFlags ErrorsOf(IEnumerable<X509ChainStatus> statuses) =>
        statuses.Aggregate(X509ChainStatusFlags.NoError, (all, one) => all | one.Status);

    /// <summary>Validates again with the locally trusted anchor, because the version that the peer sent may lack its constraints.</summary>
    private CertificatePath EndAt(X509Certificate2 anchor, int depth, X509ChainPolicy policy)
    {
        using var chain = new X509Chain { ChainPolicy = policy.Clone() };
        chain.ChainPolicy.CustomTrustStore.Clear();
        chain.ChainPolicy.CustomTrustStore.Add(anchor);
        chain.ChainPolicy.ExtraStore.Clear();
        chain.ChainPolicy.ExtraStore.AddRange(Certificates.Take(depth).Skip(1).Append(anchor).ToArray());
        chain.Build(Certificates[0]);
        X509ChainElement[] elements = [.. chain.ChainElements.Take(depth + 1)];
        if (elements.Length == 0 || !elements[^1].Certificate.RawDataMemory.Span.SequenceEqual(anchor.RawDataMemory.Span))
        {
            return this;
        }

        X509ChainStatusFlags errors = ErrorsOf(elements.SelectMany(element => element.ChainElementStatus).Concat(chain.ChainStatus))
            & ~(X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot);

        // OpenSSL does not check the dates of the last certificate of a partial chain.
        bool isCurrent = CertificateChecks.TimeProblemOf(anchor, DateTimeOffset.UtcNow) is null;
        return Of(elements, isCurrent ? errors : errors | X509ChainStatusFlags.NotTimeValid);
    }
}
