using System.Text;
using System.Text.Json;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary><c>logbroker schema</c> against a broker, apart from <c>import</c>.</summary>
[Collection(CliBrokerDefinition.Name)]
public sealed class CliSchemaTests(CliBroker broker) : IDisposable
{
    private const string Id = """{"name":"id","type":"string","doc":"für Zürich"}""";

    private readonly TestDirectory _files = new();

    [Fact]
    public async Task A_build_fails_on_an_incompatible_schema_and_passes_once_it_has_a_default()
    {
        string first = Save("first.avsc", Order(Id));
        Assert.Contains("has no versions to compare", (await Schema("check", "built-value", first)).MustSucceed().Error);
        Assert.StartsWith("registered built-value version 1, id ", (await Schema("register", "built-value", first)).MustSucceed().Error);

        string required = Save("required.avsc", Order(Id, """{"name":"city","type":"string"}"""));
        foreach (string command in (string[])["check", "register"])
        {
            CliRun refused = await Schema(command, "built-value", required);
            Assert.Equal(4, refused.ExitCode);
            Assert.Contains("city", refused.Error);
        }

        CliRun asJson = await Schema("check", "built-value", required, "-o", "json");
        Assert.False(JsonElement.Parse(asJson.Output).GetProperty("compatible").GetBoolean());
        (await Schema("check", "built-value", required, "--compatibility", "FORWARD")).MustSucceed();

        string optional = Save("optional.avsc", Order(Id, """{"name":"city","type":"string","default":""}"""));
        Assert.Equal("compatible with built-value\n", (await Schema("check", "built-value", optional)).MustSucceed().Error);
        (await Schema("register", "built-value", optional)).MustSucceed();
        Assert.StartsWith("built-value\tAVRO\t2\t2\t", (await Schema("list", "built")).MustSucceed().Output);
    }

    [Fact]
    public async Task A_file_is_the_same_schema_however_it_was_saved_and_as_show_prints_it()
    {
        (await Schema("register", "saved-value", Save("plain.avsc", Order(Id)))).MustSucceed();
        string shown = (await Schema("show", "saved-value")).MustSucceed().Output;
        Assert.Contains("\n      \"doc\": \"für Zürich\"", shown);
        foreach (Encoding encoding in (Encoding[])[new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode])
        {
            string file = Save("SAVED.AVSC", shown.ReplaceLineEndings("\r\n"), encoding);
            Assert.StartsWith("already registered: saved-value version 1", (await Schema("register", "saved-value", file)).Error);
        }

        Assert.StartsWith("already", (await broker.RunWith(shown, "schema", "register", "saved-value", "-", "--type", "avro")).Error);
        Assert.Contains("is not UTF-8", (await Schema("register", "saved-value", Save("old.avsc", shown, Encoding.Latin1))).Error);
    }

    [Fact]
    public async Task A_referenced_version_is_deleted_only_after_the_schema_that_imports_it()
    {
        (await Schema("register", "money", Save("money.proto", """syntax = "proto3"; message Money { int64 cents = 1; }"""))).MustSucceed();
        string bill = Save("bill.proto", """syntax = "proto3"; import "money.proto"; message Bill { Money total = 1; }""");
        Assert.Equal(2, (await Schema("register", "bills-value", bill)).ExitCode);
        CliRun registered = await Schema("register", "bills-value", bill, "--reference", "money.proto=money", "-o", "json");
        string id = JsonElement.Parse(registered.MustSucceed().Output).GetProperty("id").ToString();
        JsonElement shown = JsonElement.Parse((await Schema("show", "--id", id, "-o", "json")).MustSucceed().Output);
        Assert.Equal(1, shown.GetProperty("references")[0].GetProperty("version").GetInt32());

        Assert.Equal(4, (await Schema("delete", "money", "--yes")).ExitCode);
        Assert.Contains("add --yes", (await Schema("delete", "bills-value")).Error);
        Assert.Equal(4, (await Schema("delete", "bills-value", "--permanent", "--yes")).ExitCode);
        (await Schema("delete", "bills-value", "--yes")).MustSucceed();
        Assert.Equal($"bills-value\t1\t{id}\ttrue\n", (await Schema("versions", "bills-value", "--deleted")).Output);
        Assert.Contains("message Bill", (await Schema("show", "--id", id)).Output);
        (await Schema("delete", "bills-value", "--permanent", "--yes")).MustSucceed();
        (await Schema("delete", "money", "--yes")).MustSucceed();
        Assert.Equal(3, (await Schema("show", "--id", id)).ExitCode);
    }

    [Fact]
    public async Task A_subject_has_its_own_settings_until_they_are_reset()
    {
        Assert.Contains("FULL_TRANSITIVE", (await Schema("config", "set-value", "--compatibility", "full-transitive")).Output);
        (await Schema("config", "set-value", "--mode", "readonly")).MustSucceed();
        Assert.Equal(4, (await Schema("register", "set-value", Save("set.avsc", Order(Id)))).ExitCode);
        (await Schema("config", "set-value", "--mode", "default")).MustSucceed();
        CliRun reset = await Schema("config", "set-value", "--compatibility", "default", "-o", "jsonl");
        Assert.Equal("""{"compatibility":"BACKWARD","mode":"READWRITE"}""" + "\n", reset.Output);
    }

    [Theory]
    [InlineData(2, "add --type avro, protobuf or json", "register", "bad-value", "FILE")]
    [InlineData(2, "not one of avro, protobuf, json", "register", "bad-value", "FILE", "--type", "xml")]
    [InlineData(2, "is not NAME=SUBJECT", "register", "bad-value", "FILE", "--reference", "money")]
    [InlineData(2, "is not a file", "register", "bad-value", "/")]
    [InlineData(3, "missing.avsc", "register", "bad-value", "missing.avsc")]
    [InlineData(3, "logbroker schema list", "show", "bad-value")]
    [InlineData(2, "either a SUBJECT or --id", "show")]
    [InlineData(2, "not one of none, backward", "config", "--compatibility", "strict")]
    [InlineData(2, "either a URL or --topic", "import")]
    [InlineData(2, "must begin with http://", "import", "registry:8081")]
    public async Task A_mistake_is_named_and_changes_nothing(int exitCode, string text, params string[] args)
    {
        string file = Save("order.json", Order(Id));
        CliRun run = await Schema([.. args.Select(arg => arg == "FILE" ? file : arg)]);
        Assert.Contains(text, run.Error);
        Assert.Equal(exitCode, run.ExitCode);
        Assert.Empty((await Schema("list", "bad-")).MustSucceed().Output);
    }

    public void Dispose() => _files.Dispose();

    private static string Order(params string[] fields) => $$"""{"type":"record","name":"Order","fields":[{{string.Join(',', fields)}}]}""";

    private Task<CliRun> Schema(params string[] args) => broker.Run(["schema", .. args]);

    private string Save(string name, string text, Encoding? encoding = null)
    {
        File.WriteAllText(_files.File(name), text, encoding ?? new UTF8Encoding(false));
        return _files.File(name);
    }
}
