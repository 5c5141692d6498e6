using System.Text;
using LogBroker.Cli;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>CSV in and out, and keys from fields.</summary>
[Collection(CliBrokerDefinition.Name)]
public sealed class CliCsvTests(CliBroker broker)
{
    private const string Plain = "id,name\n007,\"Zoë \"\"Z\"\", 5;\"\n2,\"a\nb\"\n";
    private const string Records = "007 {\"id\":\"007\",\"name\":\"Zoë \\\"Z\\\", 5;\"}\n2 {\"id\":\"2\",\"name\":\"a\\nb\"}\n";

    [Fact]
    public async Task Files_as_spreadsheets_save_them_give_the_same_records()
    {
        const string Rows = "007;\"Zoë \"\"Z\"\", 5;\"\r\n2;\"a\nb\"";
        (byte[] File, string[] Options)[] saved =
        [
            (Encoding.UTF8.GetBytes(Plain), []),
            (Encoding.UTF8.GetBytes($"\ufeff\"id\";name\r\n{Rows}\r\n;\r\n\r\n"), []),
            (Encoding.Unicode.GetBytes("\ufeffid\tname\r\n007\t\"Zoë \"\"Z\"\", 5;\"\r\n2\t\"a\nb\"\r\n"), []),
            (Encoding.BigEndianUnicode.GetBytes($"id;name\r\n{Rows}"), []),
            (Encoding.UTF8.GetBytes($"sep=;\r\n# exported\r\nid;name;;\r\n{Rows};;\r\n\ufeffid;name;;\r\n"), []),
            (Encoding.UTF8.GetBytes("id, name\r007, \"Zoë \"\"Z\"\", 5;\"\r2, \"a\nb\"\r"), []),
            (Encoding.Latin1.GetBytes($"Orders, all\r\n\r\nid;name\r\n{Rows}"), ["--encoding", "windows-1252", "--header-line", "3"]),
        ];
        string topic = await broker.NewTopic();
        foreach ((byte[] file, string[] options) in saved)
        {
            (await Produce(topic, file, ["--key-field", "id", .. options])).MustSucceed();
        }

        Assert.Equal(string.Concat(saved.Select(_ => Records)), (await broker.Run("consume", topic, "-K", " ")).Output);
        Assert.Equal(Plain, (await broker.Run("consume", topic, "-n", "2", "-o", "csv", "--columns", "*")).Output);
    }

    [Fact]
    public async Task What_cannot_be_read_is_named_and_nothing_is_guessed()
    {
        (string File, string Message)[] wrong =
        [
            ("id,name\n\n1,Zoë\n", "line 3 has bytes that are no text"),
            ("\r\nid,name\r\n1,a,b\r\n", "line 3 has 3 cells, the header has 2"),
            ("id,name\n1\n", "line 2 has 1 cell, the header has 2"),
            ("id,name\n1,\"a\n2,b\n", "line 2 has a cell whose quotes do not match"),
            ("id,id\n1,2\n", "the column \"id\" twice"),
            ("Orders,,\nid,name,city\n", "--header-line"),
            ("Orders\nid;name\n", "--header-line"),
            ("id,name;city\n", "--separator"),
            ("PK\u0003\u0004\u0014", "save it as CSV"),
        ];
        string topic = await broker.NewTopic();
        foreach ((string file, string message) in wrong)
        {
            CliRun run = await Produce(topic, Encoding.Latin1.GetBytes(file), []);
            Assert.Contains(message, run.Error);
            Assert.Equal(2, run.ExitCode);
        }

        Assert.Empty((await broker.Run("consume", topic)).MustSucceed().Output);
    }

    [Fact]
    public async Task Records_and_lists_are_written_below_a_header()
    {
        string topic = await broker.NewTopic();
        Assert.Equal("key,a\n", (await broker.Run("consume", topic, "-o", "csv", "--columns", "%k,a")).Output);
        const string Input = """
            {"timestampMs":1000,"key":"k","value":{"a":{"b":"=1+1"},"n":-5},"headers":[{"key":"h","value":"1"}]}
            {"timestampMs":2000,"keyBase64":"/w==","value":"a\rb"}
            """;
        (await broker.RunWith(Input, "produce", topic, "-i", "jsonl")).MustSucceed();
        Assert.Equal(
            "topic,partition,offset,timestamp,key,value,headers\n"
                + $"{topic},0,0,1970-01-01T00:00:01.000Z,k,\"{{\"\"a\"\":{{\"\"b\"\":\"\"=1+1\"\"}},\"\"n\"\":-5}}\",h:1\n"
                + $"{topic},0,1,1970-01-01T00:00:02.000Z,0xff,\"a\rb\",\n",
            (await broker.Run("consume", topic, "-o", "csv")).Output);
        CliRun sheet = await broker.Run("consume", topic, "-o", "csv", "--columns", "%o,a.b,n,x", "--spreadsheet", "--separator", ";");
        Assert.Equal("\ufeffoffset;a.b;n;x\r\n0;'=1+1;-5;\r\n1;;;\r\n", sheet.Output);
        Assert.Contains("offset 1, is no JSON object", sheet.Error);
        Assert.Contains("no record has the field \"x\"", sheet.Error);
        Assert.StartsWith("name,partitions,", (await broker.Run("topic", "list", "-o", "csv")).Output);
    }

    [Fact]
    public async Task A_key_is_taken_from_a_field()
    {
        const string Value = """{"x":{"id":0},"a":{"b":[1,{"c":"\u00e9"}]},"a.z":5.0,"id":true,"none":null}""";
        string topic = await broker.NewTopic();
        foreach (string field in (string[])["a.b.1.c", "a.z", "id"])
        {
            (await broker.RunWith(Value + "\n\n", "produce", topic, "--key-field", field)).MustSucceed();
        }

        (await broker.RunWith(Value, "produce", topic, "--key-field", "x.id", "--tombstone")).MustSucceed();
        Assert.Contains("did you mean \"none\"?", (await broker.RunWith(Value, "produce", topic, "--key-field", "nome")).Error);
        Assert.Contains("is no string", (await broker.RunWith(Value, "produce", topic, "--key-field", "none")).Error);
        Assert.Contains("record 1 is no JSON object", (await broker.RunWith("{\"a\":", "produce", topic, "--key-field", "id")).Error);
        Assert.Equal(
            $"é {Value}\n5.0 {Value}\ntrue {Value}\n0 \n", (await broker.Run("consume", topic, "-K", " ")).Output);
    }

    [Fact]
    public async Task An_empty_value_of_jsonl_is_no_empty_line()
    {
        string topic = await broker.NewTopic();
        CliRun run = await broker.RunWith("""{"key":"k","value":""}""", "produce", topic, "-i", "jsonl", "--key-field", "id");
        Assert.Contains("record 1 is no JSON object", run.Error);
        Assert.Equal(2, run.ExitCode);
    }

    [Fact]
    public async Task Reading_goes_on_behind_a_row_or_line_that_is_too_long()
    {
        byte[] file = Encoding.UTF8.GetBytes($"id,n\r\n1,{new string('x', 300_000)}\r\n2,b\r\nbroken\r\n");
        CancellationToken ct = TestContext.Current.CancellationToken;
        var rows = new CsvRecordSource(new CsvText(new MemoryStream(file), Encoding.UTF8, rowCharsMax: 1000), new(), null, 1);
        var lines = new ChunkReader(new MemoryStream(file), "\r\n"u8.ToArray(), pieceBytesMax: 1000);
        static async Task LeftOut(string message, Task reading)
        {
            CliException fault = await Assert.ThrowsAsync<CliException>(() => reading);
            Assert.Contains(message, fault.Message);
            Assert.True(fault.IsOfOneRecord);
        }

        await LeftOut("the row in line 2 is longer", rows.ReadAsync(ct).AsTask());
        Assert.Equal("""{"id":"2","n":"b"}"""u8.ToArray(), (await rows.ReadAsync(ct))?.Value?.ToArray());
        await LeftOut("line 4 has 1 cell", rows.ReadAsync(ct).AsTask());

        await lines.ReadAsync(ct);
        await LeftOut("record 2, at byte 6", lines.ReadAsync(ct).AsTask());
        Assert.Equal("2,b"u8.ToArray(), (await lines.ReadAsync(ct))?.ToArray());
        Assert.Equal(3, lines.Count);
    }

    private Task<CliRun> Produce(string topic, byte[] file, string[] options) =>
        CliRun.With(["produce", topic, "-i", "csv", .. options], inputBytes: file, environment: broker.Environment);
}
