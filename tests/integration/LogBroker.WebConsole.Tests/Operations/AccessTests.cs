using LogBroker.Client;
using LogBroker.Protocol;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>Users, ACLs and quotas, against three nodes, with and without the permission.</summary>
public sealed class AccessTests(Chromium browser, SecuredCluster cluster)
{
    private const string Alter = "Alter the cluster";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task A_user_and_its_ACLs_are_added_changed_and_deleted()
    {
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/access");
        await Expect(users.Admin.TableRow("admin")).ToContainTextAsync("super user");
        await users.Admin.CheckLayoutAsync("users");
        await users.Admin.AuditAsync();
        await users.DoAsync(
            async tab =>
            {
                await tab.Button("New user").ClickAsync();
                await tab.Field("Name").FillAsync("<i>shop");
                await tab.EnterAsync("Password", SecuredCluster.Password);
            },
            "Create the user <i>shop?", "Create", Alter, "credential of user <i>shop");
        await Expect(users.Admin.Page.Locator("h1")).ToHaveTextAsync("<i>shop");

        await users.Viewer.Link("<i>shop").ClickAsync();
        await users.DoAsync(
            async tab =>
            {
                await tab.Button("New ACL").ClickAsync();
                await tab.Button("For a consumer").ClickAsync();
                await tab.Field("Consumer group").FillAsync("till");
                await tab.CheckLayoutAsync("new-acl");
                await tab.AuditAsync();
                await tab.EnterAsync("Name", "sales*");
                await tab.SeesAsync("would match nothing");
                await tab.EnterAsync("Name", "sales");
            },
            "AddAllow <i>shop: Read on group till", "Add", Alter, "added rule: Allow User:<i>shop from * to Read Group till");

        await users.GoAsync("/console/acls?filter=shop");
        await Expect(users.Admin.TableRow("")).ToHaveCountAsync(3);
        await users.Admin.CheckLayoutAsync("acls");
        await users.Admin.AuditAsync();
        await users.DoAsync(
            async tab =>
            {
                await tab.Button("Change Allow <i>shop: Read on group till").ClickAsync();
                await tab.EnterAsync("Name", "till\u202E2");
            },
            "till\\u202e2DeleteAllow <i>shop: Read on group till", "Change", Alter,
            "deleted rule: Allow User:<i>shop from * to Read Group");
        await users.DoAsync(
            tab => tab.Button("Delete Allow <i>shop: Describe on topic sales").ClickAsync(),
            "Delete 1 ACL?", "Delete", Alter, "deleted rule: Allow User:<i>shop from * to Describe Topic sales");
        IReadOnlyList<AccessRule> left = await cluster.Admin.Access.ListRulesAsync(new() { Principal = "User:<i>shop" }, Cancellation);
        Assert.Equal(["Read sales", "Read till\u202E2"], left.Select(rule => $"{rule.Operation} {rule.Name}"));

        await users.GoAsync("/console/user?user=<i>shop");
        await users.Admin.Button("Set password…").ClickAsync();
        await users.Admin.EnterAsync("Password", "another password");
        await users.Admin.Button("Replace").ClickAsync();
        await users.Admin.SeesAsync("Set the password of <i>shop");
        await users.DoAsync(
            tab => tab.Button("Delete user…").ClickAsync(),
            "The user keeps 2 ACLs", "Delete", Alter, "deleted SCRAM-SHA-512 credential of user <i>shop");
        await Expect(users.Admin.TableRow("<i>shop")).ToContainTextAsync("A certificate or token");
    }

    [HeavyFact]
    public async Task The_page_of_a_user_gives_the_brokers_verdicts_and_their_reasons()
    {
        await cluster.StartAsync();
        await cluster.Admin.Access.SetUserAsync("analyst", SecuredCluster.Password, Cancellation);
        var read = new AccessRule("User:analyst", AccessOperation.Read, AccessResource.Topic, "hr.") { Pattern = AccessPattern.Prefixed };
        var literal = read with { Pattern = AccessPattern.Literal };
        await cluster.Admin.Access.CreateRulesAsync(
            [
                read, literal with { Name = "hr.pay", Operation = AccessOperation.All, Permission = AccessPermission.Deny },
                literal with { Name = "hr.days", Permission = AccessPermission.Deny },
                literal with { Name = "news", Operation = AccessOperation.Write, Principal = "User:*" },
                literal with { Name = "lab", Host = "127.0.0.9" },
            ],
            Cancellation);
        await using LogBrokerClient analyst = cluster.ClientOf("analyst");
        await using Tab tab = await cluster.SignInAsync(browser, "viewer", "/console/user?user=analyst");
        await Expect(tab.Field("Table of permissions")).ToContainTextAsync("Topics that begin with \"hr.\"AllowedRead, Describe");
        (string Topic, bool IsAllowed, string Why)[] describes =
        [
            ("other", false, "Not allowedNo ACL allows it."),
            ("lab", false, "From some hostsAllow analyst from 127.0.0.9: Read on topic lab"),
            ("news", true, "AllowedAllow all users: Write on topic news, which implies Describe"),
            ("hr.pay", false, "DeniedDeny analyst: All on topic hr.pay"),
            ("hr.days", true, "AllowedAllow analyst: Read on topics that begin with \"hr.\", which implies Describe"),
        ];
        foreach ((string topic, bool isAllowed, string why) in describes)
        {
            await tab.EnterAsync("Resource name", topic);
            await Expect(tab.Field("Table of reasons")).ToContainTextAsync("Describe" + why);
            var failure = await Assert.ThrowsAnyAsync<LogBrokerException>(() => analyst.Topics.GetAsync(topic, Cancellation));
            Assert.Equal(isAllowed ? ErrorCode.UnknownTopicOrPartition : ErrorCode.NotAuthorized, failure.Reason);
        }

        await tab.CheckLayoutAsync("user");
        await tab.AuditAsync();

        // Other tests need a viewer who may write to no topic.
        Assert.Single(await cluster.Admin.Access.DeleteRulesAsync(new AccessRuleFilter { Principal = "User:*" }, Cancellation));
    }

    [HeavyFact]
    public async Task A_quota_is_added_changed_and_deleted()
    {
        const string Missing = "AlterConfigs the cluster";
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/quotas");
        await users.Admin.SeesAsync("No quotas");
        await users.DoAsync(
            async tab =>
            {
                await tab.Button("New quota").ClickAsync();
                await tab.Field("User").FillAsync("importer");
                await tab.Field("Client id").FillAsync("*");
                await tab.EnterAsync("Produce rate", "fast");
                await tab.SeesAsync("Write a number with a unit");
                await tab.CheckLayoutAsync("new-quota");
                await tab.EnterAsync("Produce rate", "1234567 B");
            },
            "Set limits of user importer with each client id?", "Set limits", Missing, "set quota producer_byte_rate=1234567");
        await users.Admin.CheckLayoutAsync("quotas");
        await users.Admin.AuditAsync();
        await users.DoAsync(
            async tab =>
            {
                await tab.Button("Change user importer with each client id").ClickAsync();
                await tab.EnterAsync("Consume rate", "2 MiB/s");
            },
            "Consume ratenone2.0 MiB/s", "Set limits", Missing, "set quota consumer_byte_rate=2097152");

        // The list shows 1.2 MiB/s, which must not replace the exact limit.
        Assert.Equal(1_234_567, Assert.Single(await cluster.Admin.Access.ListQuotasAsync(Cancellation)).Values["producer_byte_rate"]);
        await users.DoAsync(
            tab => tab.Button("Delete user importer with each client id").ClickAsync(),
            "Produce rate1.2 MiB/snone", "Remove limits", Missing, "deleted quota producer_byte_rate");
        Assert.Empty(await cluster.Admin.Access.ListQuotasAsync(Cancellation));
    }
}
