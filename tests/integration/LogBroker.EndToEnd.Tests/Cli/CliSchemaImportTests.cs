using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary><c>logbroker schema import</c>. Each test has its own target, because ids belong to a whole registry.</summary>
public sealed class CliSchemaImportTests : IAsyncLifetime
{
    private readonly CliBroker _target = new();

    public ValueTask InitializeAsync() => _target.InitializeAsync();

    public ValueTask DisposeAsync() => _target.DisposeAsync();

    /// <summary>Ids must be kept (axonops-schema-registry#255), and imports repeated (hortonworks/registry#166).</summary>
    [Fact]
    public async Task Another_registry_is_copied_with_its_ids_references_deletions_and_levels_as_often_as_needed()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(arguments: ["--registry", "127.0.0.1:0"]);
        await using var source = new LogBrokerClient(server.GrpcAddress);
        await source.Schemas.ImportAsync(
            new SchemaVersion("shared/money.proto", 3, 90), new(SchemaFormat.Protobuf, """syntax = "proto3"; message Money {}"""));
        await source.Schemas.ImportAsync(new SchemaVersion("bills-value", 1, 42), new(
            SchemaFormat.Protobuf,
            """syntax = "proto3"; import "money.proto"; message Bill { Money total = 1; }""",
            [new SubjectReference("money.proto", "shared/money.proto", 3)]));
        await source.Schemas.ImportAsync(new SchemaVersion("gone-key", 1, 7, IsDeleted: true), new(SchemaFormat.Avro, "\"long\""));
        await source.Schemas.SetCompatibilityAsync("bills-value", SchemaCompatibility.Full);
        string url = "http://" + server.Ready.Fields["registry"];

        Assert.Equal("would import 3 versions of 3 subjects; 0 already here\n", (await Import(url, "--dry-run")).MustSucceed().Error);
        Assert.Contains("which is missing or excluded", (await Import(url, "--exclude", "shared/*")).Error);
        Assert.Empty(await SubjectsAsync());
        (await Import(url)).MustSucceed();
        Assert.Equal(
            "bills-value\tPROTOBUF\t1\t1\t42\tFULL\ngone-key\tAVRO\t0\t1\t7\tBACKWARD\nshared/money.proto\tPROTOBUF\t1\t3\t90\tBACKWARD\n",
            await SubjectsAsync());

        await source.Schemas.RegisterAsync("late-value", new(SchemaFormat.Json, """{"type":"object"}"""));
        await source.Schemas.DeleteAsync("bills-value");
        await source.Schemas.DeleteAsync("shared/money.proto");
        await using var target = new LogBrokerClient(_target.Server.GrpcAddress);
        SchemaDefinition bill = (await source.Schemas.GetAsync(42)).Schema.Definition;
        await target.Schemas.RegisterAsync("local-value", bill);
        CliRun stopped = await Import(url);
        Assert.Contains("after 2 of 3 versions", stopped.Error);
        Assert.Equal(8, stopped.ExitCode);
        await target.Schemas.DeleteAsync("local-value");
        Assert.Equal("imported 1 version of 1 subject; 3 already here\n", (await Import(url)).MustSucceed().Error);
        Assert.Equal("imported 0 versions of 0 subjects; 4 already here\n", (await Import(url)).MustSucceed().Error);
        Assert.EndsWith("id 92\n", (await _target.RunWith("\"int\"", "schema", "register", "new-key", "-", "--type", "avro")).Error);

        CliRun wrongPort = await Import($"http://ada:secret@{server.HttpAddress}");
        Assert.Contains($"http://{server.HttpAddress} is not a schema registry", wrongPort.Error);
        Assert.DoesNotContain("secret", wrongPort.Error);
    }

    /// <summary>A deleted schema came back when its tombstone had another form of the key (confluentinc/schema-registry#4420).</summary>
    [Fact]
    public async Task A_registrys_topic_is_replayed_whatever_the_form_of_its_keys()
    {
        await WriteTopicAsync(
            "_schemas",
            ("""{"keytype":"NOOP","magic":0}""", null),
            Version("a", 1, 5, "int"),
            Version("a", 2, 6, "long"),
            Version("b", 1, 8, "string"),
            Version("c", 1, 9, "bytes"),
            ("""{"magic":1,"version":2,"subject":"a","keytype":"SCHEMA"}""", null),
            ("""{"keytype":"DELETE_SUBJECT","subject":"b","magic":0}""", """{"subject":"b","version":1}"""),
            ("""{"keytype":"DELETE_SUBJECT","subject":"c","magic":0}""", """{"subject":"c","version":1}"""),
            ("""{"keytype":"CLEAR_SUBJECT","subject":"c","magic":0}""", """{"subject":"c"}"""),
            ("""{"keytype":"CONFIG","subject":null,"magic":0}""", """{"compatibilityLevel":"NONE"}"""),
            ("""{"keytype":"MODE","subject":null,"magic":0}""", """{"mode":"READONLY"}"""));

        (await Import("--topic", "_schemas")).MustSucceed();
        Assert.Equal("a\tAVRO\t1\t1\t5\tNONE\nb\tAVRO\t0\t1\t8\tNONE\n", await SubjectsAsync());
        Assert.Contains("READWRITE", (await _target.Run("schema", "config")).Output);
    }

    /// <summary>An import must not give an existing version another schema (Aiven-Open/karapace#1361).</summary>
    [Fact]
    public async Task A_schema_that_cannot_be_imported_stops_the_import_before_it_writes()
    {
        (await _target.RunWith("\"double\"", "schema", "register", "here", "-", "--type", "avro")).MustSucceed();
        string before = await SubjectsAsync();
        (string key, string? value) = Version("ruled", 1, 30, "int");
        (int ExitCode, string Text, (string, string?) Record)[] cases =
        [
            (4, "has another schema here", Version("other", 1, 1, "int")),
            (4, "has the id 30 in the source, and 1 here", Version("here", 1, 30, "int")),
            (2, "has the same id as", Version("twin", 1, 20, "int")),
            (2, "is not valid", Version("broken", 1, 30, "nothing")),
            (2, "has a context", Version(":.eu:orders", 1, 30, "int")),
            (2, "has ruleSet", (key, value![..^1] + ""","ruleSet":{"domainRules":[{"name":"encrypt"}]}}""")),
            (2, "offset 1 is not a record of a schema registry", ("customer-7", "{}")),
        ];
        foreach ((int index, (int exitCode, string text, (string, string?) record)) in cases.Index())
        {
            await WriteTopicAsync($"case-{index}", Version("fine", 1, 20, "string"), record);
            CliRun run = await Import("--topic", $"case-{index}");
            Assert.Contains(text, run.Error);
            Assert.Equal((exitCode, before), (run.ExitCode, await SubjectsAsync()));
        }

        (await Import("--topic", "case-0", "--exclude", "other")).MustSucceed();
        Assert.StartsWith("fine\t", await SubjectsAsync());
    }

    private static (string Key, string? Value) Version(string subject, int version, int id, string type) => (
        JsonSerializer.Serialize(new { keytype = "SCHEMA", subject, version, magic = 1 }),
        JsonSerializer.Serialize(new { subject, version, id, schema = $"\"{type}\"", deleted = false }));

    private async Task WriteTopicAsync(string topic, params (string Key, string? Value)[] records)
    {
        (await _target.Run("topic", "create", topic, "-p", "1")).MustSucceed();
        string lines = string.Join('\n', records.Select(r => JsonSerializer.Serialize(new { key = r.Key, value = r.Value })));
        (await _target.RunWith(lines, "produce", topic, "-i", "jsonl")).MustSucceed();
    }

    private Task<CliRun> Import(params string[] args) => _target.Run(["schema", "import", .. args]);

    private async Task<string> SubjectsAsync() => (await _target.Run("schema", "list", "--deleted")).MustSucceed().Output;
}
