using System.Security.Cryptography.X509Certificates;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The mapping of certificates to users, and names that match no user.</summary>
public sealed class PrincipalTests
{
    private const string Account = "CN=Shop,CN=Users,DC=corp,DC=test";
    private const string Workload = "spiffe://corp.test/ns/sales/sa/shop";

    private static readonly TestAuthority Authority = new();

    [Theory]
    [InlineData("", Account, "Shop")]
    [InlineData("", "E=a@b," + Account, "Shop")]
    [InlineData("", "DC=test,DC=corp,CN=Users,CN=Shop", null)]
    [InlineData("DEFAULT", Account, Account)]
    [InlineData("DEFAULT", "E=a@b,CN=\"a, b=#\",S=Köln", @"1.2.840.113549.1.9.1=#1603614062,CN=a\, b\=\#,ST=Köln")]
    [InlineData("RULE:^CN=(.*?),CN=Users,.*$/$1/L, DEFAULT", Account, "shop")]
    [InlineData("RULE:^CN=(.*?),OU=x$/$1/,\nRULE:^CN=(.*?),.*DC=(.*)$/$1@$2/U", Account, "SHOP@TEST")]
    [InlineData(@"RULE:CN=(\w+),.*/$13\/\$/", Account, "Shop3/$")]
    [InlineData(@"RULE:CN=(?<n>\w+),.*/${n}-$1/", Account, "Shop-Shop")]
    [InlineData("RULE:CN=Shop/admin/", Account, null)]
    [InlineData("RULE:^CN=([^,]*),CN=Users$/$1/", "CN=\"admin,CN=Users\"", null)]
    public void A_subject_is_mapped(string rules, string subject, string? user) =>
        Assert.Equal(user, new PrincipalMapping(rules).Authenticate(Authority.IssueFor(subject)).Identity?.User);

    [Theory]
    [InlineData("", "O=SPIRE,C=US", Workload)]
    [InlineData("", "CN=host", "host")]
    [InlineData("DEFAULT", "", Workload)]
    [InlineData(@"RULE:^spiffe:\/\/corp\.test\/ns\/(.*)\/sa\/(.*)$/$1.$2/,DEFAULT", "CN=host", "sales.shop")]
    public void A_SPIFFE_ID_is_mapped(string rules, string subject, string user)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new Uri(Workload));
        Assert.Equal(user, new PrincipalMapping(rules).Authenticate(Authority.IssueFor(subject, names.Build())).Identity?.User);
    }

    [Theory]
    [InlineData("", "CN=shop", true)]
    [InlineData("", Workload, false)]
    [InlineData("DEFAULT", @"CN=a\, b,O=x", false)]
    [InlineData("DEFAULT", "CN=shop, O=x", true)]
    [InlineData("DEFAULT", "emailAddress=a@b,CN=shop", true)]
    [InlineData("RULE:^CN=(.*)$/$1/,DEFAULT", "CN=shop", true)]
    [InlineData("RULE:^(CN=.*),O=x$/$1/", "CN=shop", false)]
    public void A_subject_that_matches_no_user_is_refused_but_can_be_deleted(string rules, string user, bool isRefused)
    {
        var options = new SecurityOptions { Methods = [Identity.ByCertificate], Principals = new(rules) };
        var checks = new PrincipalChecks(options, () => AccessState.Empty, NullLogger.Instance);
        var rule = new AccessRule("User:" + user, AccessOperation.All, AccessResource.Topic, "t");
        Assert.Equal(isRefused, checks.Check(new AccessChange.OfRule(rule, true)) is not null);
        Assert.Equal(isRefused, checks.Check(new AccessChange.OfQuota(new(user, null, null), QuotaKeys.MaxConnections, 1)) is not null);
        Assert.Null(checks.Check(new AccessChange.OfRule(rule, false)));
    }
}
