using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>An issuing CA as the trust anchor.</summary>
public sealed class CertificatePathTests
{
    private static readonly TestAuthority Root = new("root");
    private static readonly TestAuthority Ours = new("ours", Root);

    [Fact]
    public void The_path_ends_at_the_anchor_whatever_the_other_end_sends()
    {
        var below = new TestAuthority("below", Ours);
        X509Certificate2 leaf = below.Issue("admin");
        Assert.All([1, 2, 3], sent =>
        {
            X509Certificate2[] chain = [below.Certificate, Ours.Certificate, Root.Certificate];
            var path = CertificatePath.Build(leaf, chain[..sent], [Ours.Certificate]);
            Assert.True(path.IsTrusted);
            Assert.Equal([leaf, below.Certificate, Ours.Certificate], path.Certificates);
        });
    }

    [Theory]
    [InlineData("sibling", true)]
    [InlineData("ours", true)]
    [InlineData("ours", false)]
    public void Another_CA_is_not_trusted_even_under_the_same_name(string name, bool isSent)
    {
        var other = new TestAuthority(name, Root);
        X509Certificate2[] sent = [isSent ? other.Certificate : Ours.Certificate, Root.Certificate];
        Assert.False(CertificatePath.Build(other.Issue("admin"), sent, [Ours.Certificate]).IsTrusted);
    }

    [Fact]
    public void Dates_and_usages_are_still_checked()
    {
        var expired = new TestAuthority("expired", Root, untilDay: -1);
        X509Certificate2 old = Ours.Issue("admin", fromDay: -2, untilDay: -1);
        Assert.Equal(X509ChainStatusFlags.NotTimeValid, CertificatePath.Build(old, [], [Ours.Certificate]).Errors);
        Assert.Equal(X509ChainStatusFlags.NotTimeValid, CertificatePath.Build(expired.Issue("admin"), [], [expired.Certificate]).Errors);

        using var chain = new X509Chain { ChainPolicy = CertificateChecks.PolicyOf([Ours.Certificate]) };
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid("1.3.6.1.5.5.7.3.2"));
        chain.Build(Ours.IssueFor("CN=server", new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1")], false)));
        Assert.Equal(X509ChainStatusFlags.NotValidForUsage, CertificatePath.Of(chain).Errors);
    }

    [Fact]
    public void A_trusted_leaf_vouches_only_for_itself()
    {
        X509Certificate2 leaf = Ours.Issue("leaf");
        ECDsa key = leaf.GetECDsaPrivateKey()!;
        X509Certificate2 below = new CertificateRequest("CN=admin", key, HashAlgorithmName.SHA256)
            .Create(leaf.SubjectName, X509SignatureGenerator.CreateForECDsa(key), leaf.NotBefore, leaf.NotAfter, [1]);
        Assert.True(CertificatePath.Build(leaf, [], [leaf]).IsTrusted);
        Assert.False(CertificatePath.Build(below, [leaf], [leaf]).IsTrusted);
        Assert.False(CertificatePath.Build(below, [leaf], [Ours.Certificate]).IsTrusted);
    }
}
