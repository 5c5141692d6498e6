using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary><c>cluster apply</c> and <c>cluster export</c> by users who have only the documented permissions.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class ClusterFilePermissionTests(SecuredServer secured)
{
    private const string File = "topics:\n  filed.a: {config: {retention.ms: 1d}}\nqueues:\n  filed.a:\n";

    [Fact]
    public async Task A_team_applies_its_own_file_and_a_reader_checks_it()
    {
        await GrantAsync("filed-team", AccessOperation.All);
        await GrantAsync("filed-reader", AccessOperation.Describe, AccessOperation.DescribeConfigs);
        Assert.Equal(12, (await RunAsync("filed-reader", "apply - --check", File)).ExitCode);
        Assert.Equal(5, (await RunAsync("filed-reader", "apply - --yes", File)).ExitCode);
        CliRun foreign = await RunAsync("filed-team", "apply - --yes", "topics:\n  filed.a:\n  unfiled:");
        Assert.Equal(5, foreign.ExitCode);
        Assert.Contains("line 3: topic unfiled", foreign.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(await secured.Admin.Topics.ListAsync().ToListAsync(), topic => topic.Name == "filed.a");

        (await RunAsync("filed-team", "apply - --yes --prune filed.", File)).MustSucceed();
        (await RunAsync("filed-reader", "apply - --check --prune filed.", File)).MustSucceed();
        CliRun refused = await RunAsync("filed-reader", "export", "");
        Assert.Equal((5, ""), (refused.ExitCode, refused.Output));

        AccessOperation[] reading = [AccessOperation.Describe, AccessOperation.DescribeConfigs];
        await secured.Admin.Access.CreateRulesAsync(
            reading.Select(operation => new AccessRule("User:filed-reader", operation, AccessResource.Cluster, AccessRule.ClusterName)));
        CliRun export = (await RunAsync("filed-reader", "export", "")).MustSucceed();
        Assert.Contains("only the topics and queues that User:filed-reader may describe", export.Error, StringComparison.Ordinal);
        (await RunAsync("filed-reader", "apply - --check", export.Output)).MustSucceed();

        const string WithAcl = "acls: [{principal: 'User:filed-reader', allow: alter, resource: cluster}]";
        Assert.Equal(5, (await RunAsync("filed-reader", "apply - --dry-run", WithAcl)).ExitCode);
    }

    private async Task GrantAsync(string user, params AccessOperation[] operations)
    {
        await secured.Admin.Access.SetUserAsync(user, SecuredServer.Password);
        await secured.Admin.Access.CreateRulesAsync(
            from operation in operations
            from resource in new[] { AccessResource.Topic, AccessResource.Group }
            select new AccessRule("User:" + user, operation, resource, "filed.") { Pattern = AccessPattern.Prefixed });
    }

    private Task<CliRun> RunAsync(string user, string command, string input) => CliRun.With(
        ["cluster", .. command.Split(' '), "-s", secured.Server.GrpcAddress, "--tls-ca", secured.AuthorityFile, "--user", user],
        input,
        environment: new() { ["LOGBROKER_PASSWORD"] = SecuredServer.Password });
}
