using LogBroker.Client;
using LogBroker.Mirror.Copying;
using LogBroker.Mirror.Schemas;
using LogBroker.Mirror.Source;
using LogBroker.Mirror.Source.Registry;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>Copied records are decoded with their own schemas.</summary>
public sealed class StandbySchemaTests : StandbyScenario
{
    private const string Payment = """{"account":4711,"cents":5}""";

    [HeavyFact]
    public async Task Versions_references_deletions_and_levels_follow_the_source()
    {
        await WritePaymentAsync();
        await East.RegisterAsync("payments-value", "Payment", "account", "cents", "fee");
        var batch = new SchemaDefinition(
            SchemaFormat.Avro, """{"type":"array","items":"Payment"}""", [new("Payment", "payments-value", 2)]);
        await East.Client.Schemas.RegisterAsync("batches-value", batch);
        await East.Client.Schemas.SetCompatibilityAsync("batches-value", SchemaCompatibility.None);
        await using RunningMirror mirror = Start();
        await UntilEqualAsync();

        await East.Client.Schemas.DeleteAsync("batches-value");
        await East.Client.Schemas.DeleteAsync("payments-value", 2);
        await East.Client.Schemas.SetCompatibilityAsync("batches-value", null);
        await East.Client.Schemas.SetCompatibilityAsync(null, SchemaCompatibility.Full);
        await UntilEqualAsync();
        Assert.DoesNotContain(Messages, message => message.StartsWith("warning", StringComparison.Ordinal));

        Task UntilEqualAsync() => Wait.UntilAsync(async () => await ContentAsync(East) == await ContentAsync(West));
    }

    [HeavyTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_record_is_copied_ahead_of_its_schema(bool usesRest)
    {
        await WritePaymentAsync();
        using var ctrlC = new CancellationTokenSource();
        string registry = usesRest ? " --source-registry " + East.Server.RegistryUrls : "";
        Task<CliRun> mirror =
            CliRun.With($"mirror run {East.Server.KafkaServers} -s {West.Server.Servers}{registry}".Split(' '), interrupted: ctrlC.Token);
        await Wait.UntilAsync(async () => (await West.TryAsync("consume payments")).Output.Length > 0);
        for (int offset = 1; offset <= 5; offset++)
        {
            int id = await East.RegisterAsync($"other{offset}-value", "Other" + offset, "n");
            ValueTask<ConsumedRecord> arrival = West.Client.ReadAsync("payments", Position.At(offset)).FirstAsync(Deadline);
            await East.ProduceAsync($"payments --schema other{offset}-value", """{"n":1}""");
            await arrival;
            Assert.Contains("Other" + offset, (await West.Client.Schemas.GetAsync(id)).Schema.Definition.Text);
        }

        await ctrlC.CancelAsync();
        (await mirror).MustSucceed();
    }

    [HeavyFact]
    public async Task Records_wait_while_the_registry_is_down()
    {
        await WritePaymentAsync();
        var registry = new FlakyRegistry(Clusters().Source.OpenRegistry());
        Options = Options with { Registry = registry };
        await using RunningMirror mirror = Start();
        await mirror.UntilEndAsync(1);
        registry.IsDown = true;
        await East.ProduceAsync("payments --schema payments-value", Payment);
        await mirror.UntilAsync(s => s.Partitions is [{ Problem: "source: the registry is down", End: 1 }]);
        registry.IsDown = false;
        await mirror.UntilEndAsync(2);
    }

    [HeavyFact]
    public async Task A_wrong_address_of_the_registry_changes_nothing()
    {
        await WritePaymentAsync();
        CliRun run = await West.TryAsync($"mirror run {East.Server.KafkaServers} --source-registry {East.Server.RegistryUrls}/wrong");
        Assert.Equal(2, run.ExitCode);
        Assert.Contains("is not a schema registry", run.Error);
        Assert.Empty(await West.Client.Topics.ListAsync().ToListAsync());
    }

    [HeavyFact]
    public async Task An_id_that_the_target_knows_as_another_schema_stops_only_its_records()
    {
        await WritePaymentAsync();
        await East.RunAsync("topic create plain -p 1");
        await East.ProduceAsync("plain", "a");
        await West.RegisterAsync("refunds-value", "Refund", "cents", "account");
        Assert.Contains("have schema 1, which the target knows as another schema", await PlanAsync());

        PartitionStatus stopped = Assert.Single((await TryCopyAsync()).Partitions, p => p.Phase == CopyPhase.Stopped);
        Assert.Contains("payments/0 stopped at offset 0: the next records have schema 1, which is not copied", stopped.Problem);
        Assert.Equal(("a", ""), (await West.RunAsync("consume plain"), await West.RunAsync("consume payments")));

        await West.RunAsync($"mirror run {East.Server.KafkaServers} --until-caught-up --no-schemas");
        Assert.Equal("0", await West.RunAsync("consume payments -f %o"));
    }

    /// <summary>schema-registry-transfer-smt 36: MirrorMaker stops at "Unknown magic byte" and "Schema 1 not found".</summary>
    [HeavyFact]
    public async Task Records_without_a_schema_or_with_an_id_that_no_registry_has_are_copied()
    {
        await WritePaymentAsync();
        await using (Producer producer = East.Client.CreateProducer())
        {
            await producer.ProduceAsync("payments", new ProducerRecord("plain"u8.ToArray()));
            byte[] number = [0, 0, 0, 1, 2, 3, 4, 5];
            await producer.ProduceAsync("payments", new ProducerRecord(number, new byte[] { 0, 0, 0, 0, 9, 1 }));
        }

        await West.RunAsync($"mirror run {East.Server.KafkaServers} --until-caught-up --source-registry {East.Server.RegistryUrls}");
        Assert.Equal("0 1 2", await West.RunAsync("consume payments -f %o"));
    }

    [HeavyFact]
    public async Task A_failback_after_a_forced_switch_keeps_the_schema_ids_of_both_clusters_apart()
    {
        await WritePaymentAsync();
        await CopyAsync();
        int lost = await East.RegisterAsync("payments-value", "Payment", "account", "cents", "lost");
        await SwitchAsync(isForced: true);
        await SchemaIdGap.SkipAsync(West.Client, 0, Messages.Enqueue, Deadline);
        int next = await West.RegisterAsync("payments-value", "Payment", "account", "cents", "fee");
        Assert.Equal((2, SchemaIdGap.Size + 2), (lost, next));
        await West.ProduceAsync("payments --schema payments-value", """{"account":1,"cents":2,"fee":3}""");

        await East.Server.Nodes[0].StartAsync();
        await East.Client.Topics.DeleteAsync("payments");
        await CopyAsync(from: West, to: East);
        Assert.Contains(Messages, message => message.Contains($"version 2, with id {next}, is version 3 in the target"));
        Assert.Equal(await West.RunAsync("consume payments --decode"), await East.RunAsync("consume payments --decode"));
        await PromoteAsync(from: West, to: East);
        Assert.Equal(next + SchemaIdGap.Size + 1, await East.RegisterAsync("refunds-value", "Refund", "cents"));
    }

    [HeavyFact]
    public async Task Plan_and_topic_copy_report_schemas_that_are_missing_or_different_in_the_target()
    {
        await WritePaymentAsync();
        Assert.Contains("have schema 1, which the target lacks; 'mirror run' copies it", await PlanAsync());
        Assert.Contains("seem to have schema 1, which the target lacks", await PlanAsync(" --no-schemas"));
        Assert.Contains("records have schema 1, which the target lacks", await TopicCopyAsync(West, "first"));
        Assert.Empty(await West.Client.Schemas.ListSubjectsAsync());

        await West.RegisterAsync("refunds-value", "Refund", "cents", "account");
        string copy = $"topic copy payments second --to-servers {West.Server.Servers}";
        CliRun stopped = await East.TryAsync(copy);
        Assert.Contains("records have schema 1, which the target knows as another", stopped.Error);
        Assert.Equal((4, ""), (stopped.ExitCode, await West.RunAsync("consume second")));
        await East.RunAsync(copy + " --no-schemas");
        Assert.Equal("0", await West.RunAsync("consume second -f %o"));

        Site equal = await StartSiteAsync();
        await equal.RunAsync("schema import " + East.Server.RegistryUrls);
        Assert.DoesNotContain("schema", await TopicCopyAsync(equal, "payments"));
    }

    private static async Task<string> ContentAsync(Site site)
    {
        SchemasAdmin registry = site.Client.Schemas;
        List<string> lines = [$"{await registry.GetSettingsAsync()}"];
        foreach (SubjectSummary subject in await registry.ListSubjectsAsync(includeDeleted: true))
        {
            lines.Add($"{await registry.GetSettingsAsync(subject.Name)}");
            foreach (SchemaVersion version in await registry.ListVersionsAsync(subject.Name, includeDeleted: true))
            {
                StoredSchema schema = (await registry.GetAsync(version.Id)).Schema;
                lines.Add($"{version} {schema.Guid} {schema.Definition.Text}");
            }
        }

        return string.Join('\n', lines);
    }

    private Task<string> PlanAsync(string options = "") => West.RunAsync($"mirror plan {East.Server.KafkaServers}{options}");

    private async Task<string> TopicCopyAsync(Site to, string topic) =>
        (await East.TryAsync($"topic copy payments {topic} --to-servers {to.Server.Servers}")).MustSucceed().Error;

    private async Task WritePaymentAsync()
    {
        await East.RunAsync("topic create payments -p 1");
        await East.RegisterAsync("payments-value", "Payment", "account", "cents");
        await East.ProduceAsync("payments --schema payments-value", Payment);
    }

    private sealed class FlakyRegistry(ISourceRegistry inner) : ISourceRegistry
    {
        public bool IsDown { get; set; }

        public Func<SchemaId, CancellationToken, Task<bool>>? Lookup => null;

        public Task<SourceRegistry?> ReadChangesAsync(CancellationToken cancellation) =>
            IsDown ? throw new SourceException(SourceFailure.Unavailable, "the registry is down") : inner.ReadChangesAsync(cancellation);
    }
}
