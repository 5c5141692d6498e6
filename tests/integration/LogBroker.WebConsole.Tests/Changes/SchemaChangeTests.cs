using LogBroker.Protocol;
using static Microsoft.Playwright.Assertions;

namespace LogBroker.WebConsole.Tests;

/// <summary>Schemas are checked and registered, and a subject's level is set, with and without the permission.</summary>
public sealed class SchemaChangeTests(Chromium browser, SecuredCluster cluster)
{
    private const string First = """{"type":"record","name":"Refund","fields":[{"name":"cents","type":"long"}]}""";
    private const string Breaking = """{"type":"record","name":"Refund","fields":[{"name":"reason","type":"string"}]}""";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [HeavyFact]
    public async Task A_refused_version_has_its_reason_and_passes_at_a_lower_level()
    {
        await using TwoUsers users = await TwoUsers.OpenAsync(browser, cluster, "/console/schemas");
        await users.DoAsync(
            async tab =>
            {
                await tab.Button("Register a schema").ClickAsync();
                await tab.Field("Subject").FillAsync("refunds-value");
                await CheckAsync(tab, "{");
                await Expect(tab.Page.Locator("dialog [role=alert]")).ToContainTextAsync("JSON");
                await CheckAsync(tab, First);
            },
            "refunds-value has no versions to compare it with", "Register", "Write topic", "refunds-value");
        await users.GoAsync("/console/schema?subject=refunds-value");

        // A check needs only the permission to describe the subject.
        await users.Viewer.Button("Check a schema…").ClickAsync();
        await CheckAsync(users.Viewer, Breaking);
        await Expect(users.Viewer.Page.Locator("dialog [role=alert]")).ToContainTextAsync("reason");
        await users.Viewer.Button("Close").ClickAsync();

        Tab admin = users.Admin;
        await admin.CheckLayoutAsync("schema-actions");
        await admin.Button("New version…").ClickAsync();
        await admin.Button("Check").ClickAsync();
        await admin.SeesAsync("Version 1 of refunds-value is this schema");
        await admin.Button("Back").ClickAsync();
        await CheckAsync(admin, Breaking);
        await Expect(admin.Page.Locator("dialog [role=alert]")).ToContainTextAsync("reason");
        await Expect(admin.Button("Register")).ToHaveCountAsync(0);
        await admin.CheckLayoutAsync("schema-refused");
        await admin.Button("Close").ClickAsync();

        await users.DoAsync(
            async tab =>
            {
                await tab.Button("Change compatibility…").ClickAsync();
                await tab.Page.Locator("dialog select").SelectOptionAsync("NONE");
                await tab.Button("Show the plan").ClickAsync();
            },
            "Consumers with a new version may fail", "Change anyway", "AlterConfigs topic", "NONE");
        await Expect(admin.Page.Locator(".stats")).ToContainTextAsync("NONE");
        await admin.Button("New version…").ClickAsync();
        await CheckAsync(admin, Breaking);
        await admin.Button("Register").ClickAsync();
        await admin.SeesAsync("Registered version 2 of refunds-value");
        Assert.Equal(2, (await cluster.Admin.Schemas.ListVersionsAsync("refunds-value", cancellationToken: Cancellation)).Count);
    }

    [HeavyFact]
    public async Task A_schema_is_registered_with_a_reference()
    {
        await using Tab tab = await cluster.SignInAsync(browser, "admin", "/console/schemas");
        var money = new SchemaDefinition(SchemaFormat.Protobuf, """syntax = "proto3"; message Money { int64 cents = 1; }""");
        await cluster.Admin.Schemas.RegisterAsync("cash", money, cancellationToken: Cancellation);

        await tab.Button("Register a schema").ClickAsync();
        await tab.Field("Subject").FillAsync("tips-value");
        await tab.Page.Locator("dialog select").SelectOptionAsync("PROTOBUF");
        await tab.Button("Add a reference").ClickAsync();
        await tab.Field("Reference").FillAsync("money.proto");
        await tab.Field("In subject").FillAsync("cash");
        await tab.CheckLayoutAsync("new-schema");
        await tab.AuditAsync();
        await CheckAsync(tab, """syntax = "proto3"; import "money.proto"; message Tip { Money amount = 1; }""");
        await tab.Button("Register").ClickAsync();
        await Expect(tab.TableRow("money.proto")).ToContainTextAsync("cash");
    }

    private static async Task CheckAsync(Tab tab, string schema)
    {
        await tab.Page.Locator("dialog textarea").FillAsync(schema);
        await tab.Button("Check").ClickAsync();
    }
}
