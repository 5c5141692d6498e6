using System.Text.Json;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The groups in the forms that identity providers give them, and the ACLs that they select.</summary>
[Guarantee("Every call is authenticated and authorised")]
public sealed class TokenGroupsTests : IAsyncLifetime
{
    private readonly TestProvider _provider = new();

    public async ValueTask InitializeAsync() => await _provider.StartAsync();

    public ValueTask DisposeAsync() => _provider.DisposeAsync();

    [Theory]
    [InlineData("groups", "groups", """["/sales", "Domain Users", "/sales"]""", "/sales|Domain Users")]
    [InlineData("groups", "groups", "\"sales, east\"", "sales, east")]
    [InlineData("groups", "groups", "\"2027-01-08T10:00:00Z\"", "2027-01-08T10:00:00Z")]
    [InlineData("groups", "groups", """["*", "", "a\tb", "kept"]""", "kept")]
    [InlineData("groups", "roles", """["sales"]""", "")]
    [InlineData("groups", "hasgroups", "false", "")]
    [InlineData("roles", "hasgroups", "true", "")]
    [InlineData("roles", "_claim_names", """{"groups": "src1"}""", "")]
    [InlineData("https://example.com/groups", "https://example.com/groups", """["sales"]""", "sales")]
    public async Task The_groups_are_the_names_in_the_claim(string setting, string claim, string json, string groups) =>
        Assert.Equal(groups, string.Join('|', (await CheckAsync(setting, claim, json)).Identity!.Groups!));

    [Theory]
    [InlineData("_claim_names", """{"groups": "src1"}""", "was left out")]
    [InlineData("hasgroups", "true", "was left out")]
    [InlineData("groups", """["sales", 7]""", "nor a list of names")]
    [InlineData("groups", """{"sales": true}""", "nor a list of names")]
    public async Task A_token_whose_groups_are_unknown_is_refused_if_groups_are_read(string claim, string json, string problem)
    {
        Assert.Contains(problem, (await CheckAsync("groups", claim, json)).Problem, StringComparison.Ordinal);
        Assert.Null((await CheckAsync("", claim, json)).Identity!.Groups);
    }

    [Theory]
    [InlineData("ann", "sales", true)]
    [InlineData("ann", "sales interns", false)]
    [InlineData("ann", "Sales", false)]
    [InlineData("sales", "", false)]
    [InlineData("Group:sales", "", false)]
    [InlineData("ann", "named", false)]
    [InlineData("Group:named", "", true)]
    public void The_ACLs_of_a_group_apply_to_its_members_only(string user, string groups, bool mayRead)
    {
        var rule = new AccessRule("Group:sales", AccessOperation.Read, AccessResource.Topic, "orders");
        AccessRule deny = rule with { Principal = "Group:interns", Permission = AccessPermission.Deny };
        AccessRules rules = AccessRules.Empty.With(rule, true).With(rule with { Principal = "User:Group:named" }, true).With(deny, true);

        int operations = rules.OperationsOn(new(user, groups.Split(' ')), System.Net.IPAddress.Loopback, AccessResource.Topic, "orders");
        Assert.Equal(mayRead, (operations & AccessRules.BitOf(AccessOperation.Read)) != 0);
        Assert.Equal((true, false), (rules.HasGroupDeny, rules.With(deny, true).With(deny, false).With(deny, false).HasGroupDeny));
    }

    private async Task<AuthResult> CheckAsync(string setting, string claim, string json)
    {
        var options = new TokenOptions(_provider.Issuer, "logbroker", "sub", TimeSpan.Zero) { GroupsClaim = setting };
        using var tokens = new Tokens(options, TimeProvider.System, NullLogger.Instance);
        return await tokens.CheckAsync(_provider.Token("ann", (claim, JsonElement.Parse(json))), default);
    }
}
