using System.Text.Json;
using LogBroker.Cli;

namespace LogBroker.Client.Tests;

/// <summary>The commands below <c>group</c> and <c>table</c>, and <c>consume -g</c>, against a fake broker.</summary>
public sealed class GroupCommandTests
{
    [Fact]
    public async Task ConsumingWithAGroupResumesAtTheCommittedOffset()
    {
        await using FakeBroker broker = await BrokerAsync();
        CliCall first = (await RunAsync(broker, "consume", "t", "-g", "g", "-n", "3")).MustSucceed();
        Assert.Equal("0\n1\n2\n", first.Output);
        Assert.Equal(3, broker.Groups.CommittedOf("g", "t"));
        Assert.Equal("3\n4\n", (await RunAsync(broker, "consume", "t", "-g", "g", "-n", "2")).MustSucceed().Output);
        Assert.Equal(0, broker.Groups.Inspect("g", static g => g.Members.Count));
        Assert.Equal("t\t0\t5\n", (await RunAsync(broker, "group", "export", "g")).MustSucceed().Output);
    }

    [Fact]
    public async Task CtrlCPrintsHowToResume()
    {
        await using FakeBroker broker = await BrokerAsync();
        using var interrupted = new CancellationTokenSource();
        var stdout = new MemoryStream();
        Task<CliCall> running = CliCall.RunAsync(broker, ["consume", "t", "-g", "g"], interrupted.Token, stdout: stdout);
        await Wait.UntilAsync(() => stdout.GetBuffer().Count(static b => b == '\n') == 10);
        await interrupted.CancelAsync();
        CliCall run = await running;
        Assert.Equal(130, run.ExitCode);
        Assert.Equal(
            $"stopped after 10 records; resume with: logbroker consume t -g g -s {broker.Address} --timeout 2m\n",
            run.Error);
        Assert.Equal(10, broker.Groups.CommittedOf("g", "t"));
    }

    [Fact]
    public async Task AResetIsShownFirstAndRefusedWhileMembersAreActive()
    {
        await using FakeBroker broker = await BrokerAsync();
        await using LogBrokerClient client = Clients.Of(broker);
        await (await client.Groups.PlanResetAsync("g", Position.At(7), ["t"])).ApplyAsync();
        CliCall plan = (await RunAsync(broker, "group", "reset", "g", "--to", "start")).MustSucceed();
        Assert.Equal("t\t0\t7\t0\t-7\n", plan.Output);
        Assert.Contains("nothing was changed; add --apply", plan.Error);
        Assert.Equal(7, broker.Groups.CommittedOf("g", "t"));
        await using (var run = new ConsumerRun(client, ConsumerRun.Options()))
        {
            await run.HoldsAsync(1);
            CliCall refused = await RunAsync(broker, "group", "reset", "g", "--to", "start", "--apply");
            Assert.Equal(4, refused.ExitCode);
            Assert.Equal("t\t0\t7\t0\t-7\n", refused.Output);
            Assert.Contains("group g has 1 active member: " + run.Consumer.MemberId, refused.Error);
            Assert.Contains("--apply would be refused", (await RunAsync(broker, "group", "reset", "g", "--to", "start")).Error);
            Assert.Equal(4, (await RunAsync(broker, "group", "delete", "g", "--yes")).ExitCode);
        }

        CliCall done = (await RunAsync(broker, "group", "reset", "g", "--to", "-2", "--apply")).MustSucceed();
        Assert.Contains("set 1 offset of group g", done.Error);
        Assert.Equal(8, broker.Groups.CommittedOf("g", "t"));
        (await RunAsync(broker, "group", "reset", "h", "--to-group", "g", "--apply")).MustSucceed();
        Assert.Equal(8, broker.Groups.CommittedOf("h", "t"));
    }

    [Theory]
    [InlineData("FetchCommitted", "interrupted: nothing was changed\n")]
    [InlineData(
        "AlterOffsets", "interrupted: the offsets of group g may or may not have been set; check with: logbroker group export g\n")]
    public async Task CtrlCDuringAResetReportsWhatWasApplied(string hangingMethod, string expectedError)
    {
        await using FakeBroker broker = await BrokerAsync();
        await using LogBrokerClient client = Clients.Of(broker);
        await (await client.Groups.PlanResetAsync("g", Position.At(7), ["t"])).ApplyAsync();
        broker.Groups.CalledMethods.Clear();
        var never = new TaskCompletionSource();
        broker.Groups.ResponseGate = method => method == hangingMethod ? never.Task : Task.CompletedTask;
        using var interrupted = new CancellationTokenSource();
        Task<CliCall> running = CliCall.RunAsync(broker, ["group", "reset", "g", "--to", "start", "--apply"], interrupted.Token);
        await Wait.UntilAsync(() => broker.Groups.CalledMethods.Contains(hangingMethod) || running.IsCompleted);
        await interrupted.CancelAsync();
        CliCall run = await running.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal((130, expectedError), (run.ExitCode, run.Error));
        Assert.Equal(7, broker.Groups.CommittedOf("g", "t"));
        never.SetResult();
    }

    /// <summary>Without --apply, the command never requests a change.</summary>
    [Fact]
    public async Task CtrlCInAPlanChangesNothing()
    {
        await using FakeBroker broker = await BrokerAsync();
        await using LogBrokerClient client = Clients.Of(broker);
        await (await client.Groups.PlanResetAsync("g", Position.At(7), ["t"])).ApplyAsync();
        broker.Groups.CalledMethods.Clear();
        var never = new TaskCompletionSource();
        broker.Groups.ResponseGate = _ => never.Task;
        using var interrupted = new CancellationTokenSource();
        Task<CliCall> running = CliCall.RunAsync(broker, ["group", "reset", "g", "--to", "start"], interrupted.Token);
        await Wait.UntilAsync(() => !broker.Groups.CalledMethods.IsEmpty || running.IsCompleted);
        await interrupted.CancelAsync();
        CliCall run = await running.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal((130, "", "interrupted: nothing was changed\n"), (run.ExitCode, run.Output, run.Error));
        Assert.Equal(7, broker.Groups.CommittedOf("g", "t"));
        Assert.DoesNotContain("AlterOffsets", broker.Groups.CalledMethods);
        never.SetResult();
    }

    [Theory]
    [InlineData("tsv")]
    [InlineData("json")]
    [InlineData("jsonl")]
    public async Task ExportedOffsetsCanBeImported(string format)
    {
        await using FakeBroker broker = await BrokerAsync();
        await using LogBrokerClient client = Clients.Of(broker);
        await (await client.Groups.PlanResetAsync("g", Position.At(7), ["t"])).ApplyAsync();
        string exported = (await RunAsync(broker, "group", "export", "g", "-o", format)).MustSucceed().Output;
        CliCall back = await CliCall.RunAsync(broker, ["group", "reset", "other", "--to-file", "-", "--apply"], input: exported);
        Assert.Equal(7, broker.Groups.CommittedOf("other", "t"));
        Assert.Equal("t\t0\t-1\t7\t\n", back.MustSucceed().Output);
        CliCall bad = await CliCall.RunAsync(broker, ["group", "reset", "other", "--to-file", "-"], input: "t\t0\n");
        Assert.Equal(2, bad.ExitCode);
        Assert.Contains("line 1", bad.Error);
    }

    [Fact]
    public async Task AGroupIsListedDescribedAndDeleted()
    {
        await using FakeBroker broker = await BrokerAsync();
        await using LogBrokerClient client = Clients.Of(broker);
        await (await client.Groups.PlanResetAsync("g", Position.At(7), ["t"])).ApplyAsync();
        Assert.StartsWith("g\tempty\t0\t", (await RunAsync(broker, "group", "list")).MustSucceed().Output);
        using JsonDocument described = JsonDocument.Parse(
            (await RunAsync(broker, "group", "describe", "g", "-o", "json")).MustSucceed().Output);
        Assert.Equal(3, described.RootElement.GetProperty("lag").GetInt64());
        Assert.Equal("empty", described.RootElement.GetProperty("state").GetString());
        Assert.Equal(7, described.RootElement.GetProperty("partitions")[0].GetProperty("committed").GetInt64());
        Assert.Contains("partitions\tt\t0\t7\t10\t3\t", (await RunAsync(broker, "group", "describe", "g")).MustSucceed().Output);
        CliCall unknown = await RunAsync(broker, "group", "describe", "nobody");
        Assert.Equal(3, unknown.ExitCode);
        Assert.Equal(3, (await RunAsync(broker, "group", "export", "nobody")).ExitCode);
        Assert.Equal(2, (await RunAsync(broker, "group", "delete", "g")).ExitCode);
        (await RunAsync(broker, "group", "delete", "g", "--dry-run")).MustSucceed();
        Assert.Contains("deleted 1 group", (await RunAsync(broker, "group", "delete", "g", "--yes")).MustSucceed().Error);
        Assert.Empty((await RunAsync(broker, "group", "list")).MustSucceed().Output);
        (await RunAsync(broker, "group", "delete", "g", "--yes", "--if-exists")).MustSucceed();
    }

    /// <summary>Regression: a misspelled group gave an empty plan that succeeded, or the advice to name topics.</summary>
    [Fact]
    public async Task AResetFromASourceWithoutOffsetsIsRefused()
    {
        await using FakeBroker broker = await BrokerAsync();
        CliCall all = await RunAsync(broker, "group", "reset", "g", "--to-group", "nobody", "--apply");
        Assert.Equal(3, all.ExitCode);
        Assert.StartsWith("logbroker: --to-group: group nobody has committed nothing\n", all.Error);
        CliCall one = await RunAsync(broker, "group", "reset", "g", "t", "--to-group", "nobody", "--apply");
        Assert.Equal(3, one.ExitCode);
        Assert.StartsWith("logbroker: --to-group: group nobody has committed nothing for t\n", one.Error);
        CliCall file = await CliCall.RunAsync(broker, ["group", "reset", "g", "other", "--to-file", "-"], input: "t\t0\t2\n");
        Assert.Equal(3, file.ExitCode);
        Assert.Contains("there are no offsets of other in -", file.Error);
    }

    /// <summary>Regression: lag in records and lag in time had the same heading.</summary>
    [Fact]
    public async Task ColumnHeadingsAreUnique()
    {
        await using FakeBroker broker = await BrokerAsync();
        (await RunAsync(broker, "group", "reset", "g", "t", "--to", "start", "--apply")).MustSucceed();
        string shown = (await RunAsync(broker, "group", "describe", "g", "-o", "table")).MustSucceed().Output;
        Assert.Matches(@"\bLAG +LAG TIME\b", shown);
        Assert.Matches(@"\nlag +10\nlag time +", shown);
    }

    /// <summary>Regression: the output did not change while a group drained its backlog.</summary>
    [Fact]
    public async Task WatchingShowsWhatChanges()
    {
        await using FakeBroker broker = await BrokerAsync();
        await using LogBrokerClient client = Clients.Of(broker);
        await (await client.Groups.PlanResetAsync("g", Position.At(7), ["t"])).ApplyAsync();
        using var interrupted = new CancellationTokenSource();
        using var stdout = new LineCounter();
        Task<CliCall> watching = CliCall.RunAsync(
            broker, ["group", "describe", "g", "--watch", "-o", "jsonl"], interrupted.Token, stdout: stdout);
        await Wait.UntilAsync(() => stdout.Count == 1 || watching.IsCompleted);
        await (await client.Groups.PlanResetAsync("g", Position.End)).ApplyAsync();
        await Wait.UntilAsync(() => stdout.Count == 2 || watching.IsCompleted);
        await interrupted.CancelAsync();
        CliCall watched = await watching;
        Assert.Equal(130, watched.ExitCode);
        string[] lineCounter = watched.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal([3, 0], lineCounter.Select(static l => JsonDocument.Parse(l).RootElement.GetProperty("lag").GetInt64()));
    }

    /// <summary>Regression: the status message contains a countdown, so the whole output was reprinted every second.</summary>
    [Theory]
    [InlineData("member a to revoke t/0; it is fenced in 4000 ms", "member a to revoke t/0; it is fenced in 3000 ms", true)]
    [InlineData("member a to revoke t/0; it is fenced in 4000 ms", "member b to revoke t/0; it is fenced in 4000 ms", false)]
    [InlineData("members to receive their assignments", "", false)]
    public void WatchingDoesNotReprintWhenOnlyACountdownChanges(string before, string after, bool isSame) =>
        Assert.Equal(isSame, GroupRecords.Fingerprint(Waiting(before)) == GroupRecords.Fingerprint(Waiting(after)));

    /// <summary>Regression: the whole plan was refused because retention had deleted the records at one offset since the export.</summary>
    [Fact]
    public async Task AnOldExportIsRestoredAlthoughSomeOfItsRecordsWereDeleted()
    {
        await using FakeBroker broker = await BrokerAsync();
        broker.Partition("t").Trim(4);
        string[] reset = ["group", "reset", "g", "--to-file", "-"];
        CliCall json = (await CliCall.RunAsync(broker, [.. reset, "-o", "json"], input: "t\t0\t2\n")).MustSucceed();
        using JsonDocument plan = JsonDocument.Parse(json.Output);
        JsonElement change = plan.RootElement.GetProperty("changes")[0];
        Assert.Equal((4, 2), (change.GetProperty("after").GetInt64(), change.GetProperty("deletedOffset").GetInt64()));
        Assert.Contains("1 offset had fallen below the log start", json.Error);
        CliCall table = (await CliCall.RunAsync(broker, [.. reset, "-o", "table"], input: "t\t0\t2\n")).MustSucceed();
        Assert.Contains("4 (log start; 2 is deleted)", table.Output);
        Assert.Equal(-1, broker.Groups.CommittedOf("g", "t"));
        (await CliCall.RunAsync(broker, [.. reset, "--apply"], input: "t\t0\t2\n")).MustSucceed();
        Assert.Equal(4, broker.Groups.CommittedOf("g", "t"));
        Assert.NotEqual(0, (await CliCall.RunAsync(broker, reset, input: "t\t0\t11\n")).ExitCode);
    }

    [Fact]
    public async Task ATableIsReadByKeyAndScanned()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("stock", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Table<string, string> stock = client.OpenTable<string, string>("stock");
        ProduceReceipt apples = await stock.PutAsync("apples", "5");
        await stock.PutAsync("pears", "1");
        CliCall got = (await RunAsync(broker, "table", "get", "stock", "apples")).MustSucceed();
        Assert.StartsWith($"apples\t5\t{apples.Partition}\t{apples.Offset}\t", got.Output);
        CliCall missing = await RunAsync(broker, "table", "get", "stock", "plums", "pears", "-o", "json");
        Assert.Equal(3, missing.ExitCode);
        Assert.Contains("there is no key \"plums\"", missing.Error);
        using JsonDocument found = JsonDocument.Parse(missing.Output);
        Assert.Equal("1", found.RootElement.GetProperty("entries")[0].GetProperty("value").GetString());
        Assert.Equal(0, found.RootElement.GetProperty("entries")[0].GetProperty("behindMs").GetInt64());
        string[] all = (await RunAsync(broker, "table", "scan", "stock")).MustSucceed().Output
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(["apples", "pears"], all.Select(static l => l.Split('\t')[0]).Order(StringComparer.Ordinal));
        Assert.StartsWith("pears\t", (await RunAsync(broker, "table", "scan", "stock", "--prefix", "p", "-n", "1")).MustSucceed().Output);
        broker.IsTable = static _ => false;
        CliCall refused = await RunAsync(broker, "table", "scan", "stock");
        Assert.Equal(4, refused.ExitCode);
        Assert.Contains("cleanup.policy=compact", refused.Error);
    }

    /// <summary>Regression: a binary key was printed as 0xff006b, but could not be looked up in that form.</summary>
    [Fact]
    public async Task ABinaryKeyCanBeLookedUpInItsPrintedForm()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("stock", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Table<byte[], string> stock = client.OpenTable<byte[], string>("stock");
        await stock.PutAsync([0xff, 0, 0x6b], "5");
        await stock.PutAsync([0xfe], "6");
        Assert.Contains("0xff006b\t5\t", (await RunAsync(broker, "table", "scan", "stock")).MustSucceed().Output);
        Assert.StartsWith("0xff006b\t5\t", (await RunAsync(broker, "table", "get", "stock", "--hex", "0xff006b")).MustSucceed().Output);
        Assert.StartsWith("0xff006b\t5\t", (await RunAsync(broker, "table", "scan", "stock", "--hex", "-x", "FF")).MustSucceed().Output);
        CliCall odd = await RunAsync(broker, "table", "get", "stock", "--hex", "0xff0");
        Assert.Equal(2, odd.ExitCode);
        Assert.Contains("--hex: \"0xff0\" is not pairs of hexadecimal digits", odd.Error);
    }

    private static async Task<FakeBroker> BrokerAsync()
    {
        FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 10);
        return broker;
    }

    private static Task<CliCall> RunAsync(FakeBroker broker, params string[] args) => CliCall.RunAsync(broker, args);

    private static GroupDescription Waiting(string what) => new()
    {
        Group = "g",
        State = GroupState.Reconciling,
        Epoch = 1,
        AssignmentEpoch = 1,
        Assignor = "uniform",
        CoordinatorNodeId = 1,
        Members = [],
        Partitions = [],
        WaitingFor = what,
        Waiting = TimeSpan.Zero,
        Rebalances = 0,
    };

    /// <summary>A stdout that counts lines as they are written. Each line end arrives in a separate write.</summary>
    private sealed class LineCounter : MemoryStream
    {
        private volatile int _count;

        public int Count => _count;

        public override void WriteByte(byte value)
        {
            base.WriteByte(value);
            _count += value == '\n' ? 1 : 0;
        }
    }
}
