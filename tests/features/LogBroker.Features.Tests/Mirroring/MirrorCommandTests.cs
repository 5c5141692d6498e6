
namespace LogBroker.Features.Tests.Mirroring;

/// <summary>The messages and exit codes of <c>logbroker mirror</c>.</summary>
public sealed class MirrorCommandTests : TwoClusters
{
    [Fact]
    public async Task Bad_input_is_named_and_changes_nothing()
    {
        await FailAsync("run east:9092 --topics *", 2, "is not a regular expression");
        await FailAsync("run east:9092 --rate-limit 50", 2, "at least 1KiB");
        await FailAsync("run east:9092 --metrics 99999", 2, "neither a port nor IP:PORT");
        await FailAsync("run east:9092 --convert-existing", 2, "needs --until-caught-up");
        await FailAsync("run east:9092 --command-config missing.properties", 2, "missing.properties");
        await FailAsync("run east:9092 --until-caught-up --topics order", 3, "no topic of the source is selected");
        await FailAsync("run east:9092 --until-caught-up -r 3", 8, "replication_factor");
        await FailAsync("run west:9092", 2, "the same cluster");
        await FailAsync("promote", 2, "--force if the source is lost");
        await FailAsync("promote east:9092 --gap 5", 2, "needs --force");
        await FailAsync("promote orders --force --yes", 2, "select topics with --topics");
        await FailAsync("promote east:9092 --yes", 3, "the target has none of the selected topics");
        await East.Nodes[0].KillAsync();
        await FailAsync("run east:9092", 6, "source: ");
        Assert.Empty((await SucceedAsync("topic list -s west:7070")).Output);
    }

    [Fact]
    public async Task Verify_fails_with_the_offset_of_the_one_record_that_differs()
    {
        await SucceedAsync("mirror run east:9092 -s west:7070 --until-caught-up --topics x{1,2},ord.* --exclude-topics order");
        await SucceedAsync("topic copy orders writable-copy -s west:7070");
        await FailAsync("promote --force", 2, "add --yes");
        CliRun reversed = await RunAsync("mirror run west:9092 -s east:7070 --until-caught-up --convert-existing");
        Assert.Contains("in the source it is a mirror of the target", reversed.Error);
        await SucceedAsync("mirror promote --force --gap 0 --yes -s west:7070");
        await ProduceAsync("east", "d");
        await ProduceAsync("west", "other");
        await FailAsync("verify east:9092", 9, "orders/0 differs: at offset 3, the records have different values");
    }

    [Fact]
    public async Task A_mirror_whose_topics_are_promoted_exits_with_0_and_names_what_it_leaves_out()
    {
        await SucceedAsync("mirror run east:9092 -s west:7070 --until-caught-up");
        await SucceedAsync("mirror promote --force --yes -s west:7070");
        await SucceedAsync("topic create later -s east:7070");
        string messages = (await SucceedAsync("mirror run east:9092 -s west:7070")).Error;
        Assert.Matches("error: topic later: it is not created.*--exclude-topics", messages);
        Assert.Contains("its topics were promoted", messages);

        await SucceedAsync("topic copy orders copied -s west:7070");
        Assert.Contains("mirror.promoted.from", (await SucceedAsync("topic describe orders -o json -s west:7070")).Output);
        Assert.DoesNotContain("mirror.promoted.from", (await SucceedAsync("topic describe copied -o json -s west:7070")).Output);
    }

    [Fact]
    public async Task The_plan_lists_the_ACLs_that_only_the_target_has()
    {
        await SucceedAsync("acl allow analyst --topic orders --operation read -s west:7070");
        CliRun plan = await SucceedAsync("mirror plan east:9092 --access -s west:7070");
        Assert.Matches(@"Allow User:analyst from \* to Read Topic orders \(Literal\)\s+keep", plan.Output);
    }

    private async Task FailAsync(string line, int exitCode, string message)
    {
        CliRun run = await RunAsync($"mirror {line} -s west:7070");
        Assert.True(run.ExitCode == exitCode && run.Error.Contains(message, StringComparison.Ordinal), $"{line}: {run}");
    }
}
