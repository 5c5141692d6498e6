using LogBroker.Client;
using LogBroker.Mirror;
using LogBroker.Mirror.Access;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>The target loses an ACL when the source does, and only then.</summary>
public sealed class MirrorAclTests : MirrorScenario
{
    [Fact]
    public async Task Only_an_ACL_that_the_mirror_has_added_is_removed()
    {
        await Target.Access.CreateRulesAsync([Rule("own"), Rule("earlier")]);
        await Target.Mirrors.CreateRulesAsync("other", [Rule("foreign"), Rule("shared")]);
        await SyncAsync(Allow("revoked"), Allow("kept"), Allow("earlier"), Allow("adopted"), Allow("shared"), Deny("lifted"));
        await Target.Access.CreateRulesAsync([Rule("adopted")]);

        Source.Acls.RemoveAll(acl => acl != Allow("kept"));
        AclPlan plan = await AclPlan.ReadAsync(Clusters, Deadline);
        Assert.Equal("adopted earlier foreign lifted own revoked shared", UsersOf(plan.OnlyInTarget));
        Assert.Equal("lifted revoked shared", UsersOf(plan.Removed));

        Assert.Empty(await SyncAsync(Allow("kept")));
        Assert.Equal("adopted earlier foreign kept own shared", await UsersAsync());
        await Target.Mirrors.DeleteRulesAsync("other", [Rule("shared"), Rule("own"), Rule("kept")]);
        Assert.Equal("adopted earlier foreign kept own", await UsersAsync());
    }

    [Fact]
    public async Task None_is_removed_after_a_failed_listing_or_without_an_authorizer()
    {
        await SyncAsync(Allow("analyst"));
        Source.BeforeCall = call =>
        {
            if (call == nameof(FakeKafka.GetAclsAsync))
            {
                throw new SourceException(SourceFailure.Authorization, "the user lacks the permission Describe on the cluster");
            }
        };
        Assert.Single(await SyncAsync());
        Source.BeforeCall = null;
        Source.HasAuthorizer = false;
        Assert.Empty(await SyncAsync());
        Assert.Equal("analyst", await UsersAsync());
    }

    [Fact]
    public async Task None_is_removed_while_any_topic_is_promoted_from_the_source()
    {
        Source.Create("moved");
        await SyncAsync(Allow("analyst"));
        await Target.Mirrors.PromoteAsync("moved");
        Options = Options with { IncludesTopic = topic => topic != "moved" };
        Assert.Empty(await SyncAsync(Allow("new")));
        await UntilMessageAsync("it stays, because topic moved was promoted");
        LogBrokerException refusal =
            await Assert.ThrowsAnyAsync<LogBrokerException>(() => Target.Mirrors.DeleteRulesAsync("fake", [Rule("analyst")]));
        Assert.Equal(ErrorCode.NotAMirror, refusal.Reason);
        Assert.Equal("analyst new", await UsersAsync());

        Options = Options with { IncludesTopic = _ => true, ConvertsExisting = true };
        await SyncAsync(Allow("new"));
        Assert.Equal("new", await UsersAsync());
    }

    [Theory]
    [InlineData("Group:interns", "orders")] // the mirror leaves it out
    [InlineData("User:intern", "no such name")] // the target refuses it
    [InlineData("User:*", "writable")]
    public async Task No_DENY_is_removed_while_one_cannot_be_copied_but_an_ALLOW_is(string principal, string topic)
    {
        await Target.Topics.CreateAsync("writable");
        await SyncAsync(Allow("analyst"), Deny("replaced"));
        await SyncAsync(Deny("") with { Principal = principal, ResourceName = topic, Operation = SourceOperation.Write });
        Assert.Equal("replaced", await UsersAsync());
        await SyncAsync();
        Assert.Equal("", await UsersAsync());
    }

    [Fact]
    public async Task New_DENYs_come_first()
    {
        SourceAcl refused = Allow("refused") with { ResourceName = "no such name" };
        await SyncAsync(Deny("old"));
        Assert.Single(await SyncAsync([refused, .. Enumerable.Range(0, 100).Select(i => Deny($"new{i}"))]));
        Assert.Equal(101, (await Target.Access.ListRulesAsync()).Count(rule => rule.Permission == AccessPermission.Deny));
    }

    private static SourceAcl Allow(string user) =>
        new(SourceResourceType.Topic, "orders", IsPrefix: false, "User:" + user, "*", SourceOperation.Read, IsDeny: false);

    private static SourceAcl Deny(string user) => Allow(user) with { IsDeny = true };

    private static AccessRule Rule(string user) => new("User:" + user, AccessOperation.Read, AccessResource.Topic, "orders");

    private static string UsersOf(IEnumerable<AccessRule> rules) =>
        string.Join(' ', rules.Select(rule => rule.Principal[AccessRule.UserPrefix.Length..]).Order(StringComparer.Ordinal));

    private async Task<string> UsersAsync() => UsersOf(await Target.Access.ListRulesAsync());

    /// <summary>Gives the source exactly these ACLs, runs a new mirror, and returns its errors.</summary>
    private async Task<IReadOnlyList<MirrorNote>> SyncAsync(params SourceAcl[] acls)
    {
        if (!Source.Topics.ContainsKey("orders"))
        {
            Source.Create();
        }

        Source.Acls.Clear();
        Source.Acls.AddRange(acls);
        Options = Options with { CopiesAccess = true };
        return (await CopyAsync()).Errors;
    }
}
