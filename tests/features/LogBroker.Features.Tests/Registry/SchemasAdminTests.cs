using LogBroker.Client;
using LogBroker.Protocol;
using static LogBroker.Features.Tests.Registry.RestClient;

namespace LogBroker.Features.Tests.Registry;

/// <summary><c>client.Schemas</c> and its gRPC service.</summary>
public sealed class SchemasAdminTests : OneRegistry
{
    private static readonly SchemaDefinition First = Avro(Record("Order", "id:long"));
    private static readonly SchemaDefinition Breaking = Avro(Record("Order", "id:long", "city:string"));

    [Fact]
    public async Task Every_call_works_without_the_REST_port()
    {
        await using LogBrokerTestServer server = await ServerTests.StartAsync();
        await using LogBrokerClient client = server.CreateClient();
        SchemasAdmin schemas = client.Schemas;
        var version = new SchemaVersion("s", 1, 1);
        Assert.Null(await schemas.FindAsync("s", First));
        Assert.Equal(new SchemaRegistration(version, IsNew: true), await schemas.RegisterAsync("s", First));
        Assert.Equal(new SchemaRegistration(version, IsNew: false), await schemas.RegisterAsync("s", First));
        Assert.Equal(version, await schemas.FindAsync("s", First));
        StoredSchema stored = (await schemas.GetVersionAsync("s")).Resolved.Schema;
        Assert.Equal((1, First.Text), (stored.Id, (await schemas.GetByGuidAsync(stored.Guid)).Schema.Definition.Text));

        Assert.Contains("city", Assert.Single(await schemas.CheckAsync("s", Breaking)));
        Assert.Empty(await schemas.CheckAsync("s", Breaking, version: 1, SchemaCompatibility.Forward));
        Assert.Equal(ErrorCode.IncompatibleSchema, await ReasonAsync(schemas.RegisterAsync("s", Breaking)));
        await schemas.SetCompatibilityAsync("s", SchemaCompatibility.None);
        await schemas.RegisterAsync("s", Breaking);
        Assert.Equal([2], await schemas.DeleteAsync("s", SchemaVersion.Latest));
        Assert.Equal([version, new("s", 2, 2, IsDeleted: true)], await schemas.ListVersionsAsync("s", includeDeleted: true));
        Assert.Equal([new SubjectSummary(version, SchemaFormat.Avro, 1, SchemaCompatibility.None)], await schemas.ListSubjectsAsync());

        await schemas.SetCompatibilityAsync("s", null);
        await schemas.SetModeAsync(null, SchemaMode.ReadOnly);
        Assert.Equal(
            new SubjectSettings(SchemaCompatibility.Backward, SchemaMode.ReadOnly, null, null), await schemas.GetSettingsAsync("s"));
        Assert.Equal(ErrorCode.InvalidArgument, await ReasonAsync(schemas.SetModeAsync("s", (SchemaMode)9)));
        Assert.Equal(ErrorCode.InvalidSchema, await ReasonAsync(schemas.CheckAsync("s", First with { Format = (SchemaFormat)9 })));
    }

    [Fact]
    public async Task G1_An_import_keeps_its_numbers_can_be_repeated_and_takes_no_other_schemas_id()
    {
        var (version, guid) = (new SchemaVersion("s", 7, 100, IsDeleted: true), Guid.NewGuid());
        Assert.Equal(new SchemaRegistration(version, IsNew: true), await Schemas.ImportAsync(version, First, guid));
        Assert.Equal(new SchemaRegistration(version, IsNew: false), await Schemas.ImportAsync(version, First, guid));
        Assert.Equal(100, (await Schemas.GetByGuidAsync(guid)).Schema.Id);
        Assert.Equal(ErrorCode.SchemaConflict, await ReasonAsync(Schemas.ImportAsync(new("t", 1, 100), Breaking)));
        Assert.Equal(ErrorCode.SchemaConflict, await ReasonAsync(Schemas.ImportAsync(new("s", 7, 50), Breaking)));
        Assert.Equal(ErrorCode.SchemaConflict, await ReasonAsync(Schemas.ImportAsync(new("t", 1, 50), Breaking, guid)));

        await Schemas.ImportAsync(new("s", 3, 50), Breaking);
        Assert.Equal([3, 7], (await Schemas.ListVersionsAsync("s", includeDeleted: true)).Select(v => v.Version));
        Assert.Equal(new SchemaVersion("s", 8, 101), (await Schemas.RegisterAsync("s", Avro(Record("Order")))).Version);
        await Schemas.DeleteAsync("s", 7, permanent: true);
        Assert.Equal(ErrorCode.SchemaConflict, await ReasonAsync(Schemas.ImportAsync(new("t", 1, 100), Breaking)));

        await Schemas.ImportAsync(new("last", 1, int.MaxValue), Avro("\"int\""));
        Assert.Equal(1, (await Schemas.RegisterAsync("next", Avro("\"long\""))).Version.Id);
    }

    [Fact]
    public async Task Each_dependency_is_returned_once_and_after_its_own_dependencies()
    {
        static SubjectReference To(string name) => new(name, name, 1);
        await Schemas.RegisterAsync("Base", Avro(Record("Base")));
        await Schemas.RegisterAsync("Left", Avro(Record("Left", "b:Base"), To("Base")));
        await Schemas.RegisterAsync("Right", Avro(Record("Right", "b:Base"), To("Base")));
        SchemaDefinition top = Avro(Record("Top", "l:Left", "r:Right"), To("Left"), To("Right"));
        int id = (await Schemas.RegisterAsync("Top", top)).Version.Id;
        Assert.Equal(["Base", "Left", "Right"], (await Schemas.GetAsync(id)).Dependencies.Select(d => d.Reference.Name));
        Assert.False((await Schemas.RegisterAsync("Top", top with { References = [To("Right"), To("Left")] })).IsNew);
    }

    [Fact]
    public async Task G6_G10_One_text_in_two_formats_has_two_guids_and_normalize_ignores_the_order_of_keys()
    {
        const string Text = """{"type":"array","items":{"type":"array","items":{"type":"string"}}}""";
        await Schemas.RegisterAsync("avro", Avro(Text));
        SchemaDefinition json = (await Schemas.GetAsync(1)).Schema.Definition with { Format = SchemaFormat.Json, Text = Text };
        await Schemas.RegisterAsync("json", json);
        Assert.Equal(2, (await Schemas.GetByGuidAsync((await Schemas.GetAsync(2)).Schema.Guid)).Schema.Id);

        SchemaDefinition reordered = json with { Text = """{"items":{"type":"array","items":{"type":"string"}},"type":"array"}""" };
        Assert.Null(await Schemas.FindAsync("json", reordered));
        Assert.Equal(2, (await Schemas.FindAsync("json", reordered, normalize: true))?.Id);
        Assert.Equal(2, (await Schemas.RegisterAsync("other", reordered, normalize: true)).Version.Id);
    }

    /// <summary>The records hold the hashes by which schemas are found, so this also fails if the rules of equality change.</summary>
    [Fact]
    public async Task The_metadata_records_are_those_that_released_versions_wrote()
    {
        await Schemas.RegisterAsync("avro", First);
        await Schemas.RegisterAsync("user", Avro(Record("User", "order:Order"), new SubjectReference("Order", "avro", 1)));
        await Schemas.RegisterAsync("json", new(SchemaFormat.Json, """{"type":"object","required":["id"]}"""));
        await Schemas.RegisterAsync("proto", new(SchemaFormat.Protobuf, """syntax = "proto3"; message M { map<string, M> m = 1; }"""));
        await Schemas.ImportAsync(new("copy", 3, 1, IsDeleted: true), First);
        await Schemas.DeleteAsync("copy", permanent: true);
        await Schemas.SetCompatibilityAsync(null, SchemaCompatibility.Full);

        await using LogBrokerClient client = Server.CreateClient();
        string[] written = await client.ReadAsync(TopicName.ClusterMetadata, Position.Start, Position.End)
            .Select(record => Convert.ToHexStringLower(record.Value!.Value.Span))
            .Where(hex => hex.StartsWith("0114", StringComparison.Ordinal)).ToArrayAsync();
        string golden = await File.ReadAllTextAsync(Path.Combine(RepositoryRoot.Path, "tests/golden/registry-changes.hex"));
        Assert.True(golden.Split('\n', StringSplitOptions.RemoveEmptyEntries).SequenceEqual(written), string.Join('\n', written));
    }

    [HeavyFact]
    public async Task A_full_registry_refuses_growth_until_a_subject_is_deleted_and_long_lists_come_in_pages()
    {
        await Task.WhenAll(Enumerable.Range(0, 1_001).Chunk(100).Select(async numbers =>
        {
            foreach (int number in numbers)
            {
                await Schemas.RegisterAsync($"small-{number}", First);
            }
        }));
        Assert.Equal(1_001, (await Schemas.ListSubjectsAsync("small-")).DistinctBy(subject => subject.Name).Count());

        Task LargeAsync(int number) => Schemas.RegisterAsync(
            $"large-{number}", Avro($$"""{"type":"fixed","name":"F{{number}}","size":1,"doc":"{{new string('x', 999_900)}}"}"""));
        for (int number = 0; number < 66; number++)
        {
            await LargeAsync(number);
        }

        Assert.Equal(ErrorCode.LimitExceeded, await ReasonAsync(LargeAsync(66)));
        await Schemas.DeleteAsync("large-0");
        await Schemas.DeleteAsync("large-0", permanent: true);
        await LargeAsync(66);
    }

    private static SchemaDefinition Avro(string text, params SubjectReference[] references) => new(SchemaFormat.Avro, text, references);

    private static async Task<ErrorCode> ReasonAsync(Task call) => (await Assert.ThrowsAsync<LogBrokerException>(() => call)).Reason;
}
