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
            (Encoding.BigEndianUnicode.GetBytes($"id;name\r\n{Rows}"), ["--encoding", "utf16be"]),
            (Encoding.Unicode.GetBytes(Plain), ["--encoding", "utf-16"]),
            (Encoding.UTF32.GetBytes($"\ufeff{Plain}"), []),
            (Encoding.UTF8.GetBytes($"\ufeffid;name\r\n\ufeff{Rows}"), []),
            (Encoding.Latin1.GetBytes(Plain), ["--encoding", "cp1250"]),
            (Encoding.UTF8.GetBytes($"sep=;\r\n# exported\r\nid;name;;\r\n{Rows};;\r\n\ufeffid;name;;\r\n"), []),
            (Encoding.UTF8.GetBytes("id, name\r007, \"Zoë \"\"Z\"\", 5;\"\r2, \"a\nb\"\r"), []),
            (Encoding.Latin1.GetBytes($"Orders, all\r\n\r\nid;name\r\n{Rows}"), ["--encoding", "windows-1252", "--header-line", "3"]),
            (Encoding.Latin1.GetBytes($"Orders, all\r\nid;name\r\n{Rows}\u001a"), ["--encoding", "ANSI"]),
            (Encoding.UTF8.GetBytes($"Orders, March 2026\n{Plain}\u001a"), ["--encoding", "utf8"]),
            (Encoding.UTF8.GetBytes($"\"Orders, all\",\n,\nby the shop,\n{Plain}"), []),
            (Encoding.UTF8.GetBytes($"#TYPE Pair`2[[System.String, mscorlib]]\r\n{Plain}"), []),
            (Encoding.UTF8.GetBytes($"\ufeff{Plain}"), ["--encoding", "cp1252"]),
            (Encoding.Unicode.GetBytes($"\ufeff{Plain}"), ["--encoding", "utf-8"]),
        ];
        string topic = await broker.NewTopic();
        foreach ((byte[] file, string[] options) in saved)
        {
            (await Produce(topic, file, ["--key-field", "id", .. options])).MustSucceed();
        }

        Assert.Equal(string.Concat(saved.Select(_ => Records)), (await broker.Run("consume", topic, "-K", " ")).Output);
        Assert.Equal(Plain, (await broker.Run("consume", topic, "-n", "2", "-o", "csv", "--columns", "*")).Output);
    }

    /// <summary>A parser that removes the byte-order mark after splitting does not see the quote (thephpleague/csv#586).</summary>
    [Theory]
    [InlineData("\"a,b\",c\n1,2\n", "{\"a,b\":\"1\",\"c\":\"2\"}\n")]
    [InlineData("\"a\nb\",c\n1,2\n", "{\"a\\nb\":\"1\",\"c\":\"2\"}\n")]
    public async Task A_quoted_first_cell_after_a_byte_order_mark_stays_whole(string file, string record)
    {
        string topic = await broker.NewTopic();
        (await Produce(topic, Encoding.UTF8.GetBytes('\ufeff' + file), [])).MustSucceed();
        (await Produce(topic, Encoding.Unicode.GetBytes('\ufeff' + file), [])).MustSucceed();
        Assert.Equal(record + record, (await broker.Run("consume", topic)).Output);
    }

    [Fact]
    public async Task Unreadable_input_is_reported_and_not_guessed_at()
    {
        (string File, string Message)[] wrong =
        [
            ("id,name\n\n1,Zoë\n", "line 3 has bytes that are not valid"),
            ("\u00ef\u00bb\u00bfid,name\n1,Zoë\n", "line 2 has bytes that are not valid"),
            ("a\0;\0b\0\n\01\0;\02\0\n\0", "add --encoding utf-16"),
            ("\u00ff\u00fea\0\n\0\0\u00d8b\0\n\0", "mark of utf-16, but is not valid"),
            ("\r\nid,name\r\n1,a,b\r\n", "line 3 has 3 cells, the header has 2"),
            ("id,name\n1\n", "line 2 has 1 cell, the header has 2"),
            ("id,name\n1,\"a\n2,b\n", "line 2 has a cell whose quotes do not match"),
            ("id,id\n1,2\n", "the column \"id\" twice"),
            ("Orders,,\nid,name,city\n", "--header-line"),
            ("Orders\nid;name\n", "--header-line"),
            ("id,name;city\n", "--separator"),
            ("a,b,c;d\n1,2,3;4\n", "fit both ',' and ';'"),
            ("name,city\nSmith, Ann,Cork\nLee, Bo,Rome\n", "line 2 has 3 cells"),
            ("full name\nSmith, Ann\nLee, Bo\n", "line 2 has 2 cells"),
            ("id\ttitle\n1\t\"Night\n2\tRemix 12\"\n", "a quote in line 2 makes one row of the lines up to 3"),
            ("\u001f\u008b\u0008\0", "gzip -dc"),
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
        Assert.Contains("offset 1, is not a JSON object", sheet.Error);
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
        Assert.Contains("is not a string", (await broker.RunWith(Value, "produce", topic, "--key-field", "none")).Error);
        Assert.Contains("record 1 is not one JSON", (await broker.RunWith("{\"a\":", "produce", topic, "--key-field", "id")).Error);
        Assert.Equal(
            $"é {Value}\n5.0 {Value}\ntrue {Value}\n0 \n", (await broker.Run("consume", topic, "-K", " ")).Output);
    }

    [Fact]
    public async Task An_empty_jsonl_value_is_not_treated_as_an_empty_line()
    {
        string topic = await broker.NewTopic();
        CliRun run = await broker.RunWith("""{"key":"k","value":""}""", "produce", topic, "-i", "jsonl", "--key-field", "id");
        Assert.Contains("record 1 is not one JSON object", run.Error);
        Assert.Equal(2, run.ExitCode);
    }

    [Fact]
    public async Task Reading_continues_after_a_row_or_line_that_is_too_long()
    {
        byte[] file = Encoding.UTF8.GetBytes($"id,n\r\n1,{new string('x', 300_000)}\r\n2,b\r\nbroken\r\n");
        CancellationToken ct = TestContext.Current.CancellationToken;
        var text = new CsvTextReader(new TextFileInput(new MemoryStream(file), "a.csv"), null, Assert.Fail, rowCharsMax: 1000);
        var rows = new CsvRecordSource(text, new(), new(), Assert.Fail);
        var lines = new ChunkReader(new MemoryStream(file), "\r\n"u8.ToArray(), pieceBytesMax: 1000);
        static async Task LeftOut(string message, Task reading)
        {
            CliException fault = await Assert.ThrowsAsync<CliException>(() => reading);
            Assert.Contains(message, fault.Message);
            Assert.True(fault.IsRecordError);
        }

        await LeftOut("the row in line 2 is longer", rows.ReadAsync(ct).AsTask());
        Assert.Equal("""{"id":"2","n":"b"}"""u8.ToArray(), (await rows.ReadAsync(ct))?.Value?.ToArray());
        await LeftOut("line 4 has 1 cell", rows.ReadAsync(ct).AsTask());

        await lines.ReadAsync(ct);
        await LeftOut("record 2, at byte 6", lines.ReadAsync(ct).AsTask());
        Assert.Equal("2,b"u8.ToArray(), (await lines.ReadAsync(ct))?.ToArray());
        Assert.Equal(3, lines.Count);
    }

    [Theory]
    [InlineData("a, b, c\td\nx, y, z\t5\n", "", """{"a, b, c":"x, y, z","d":"5"}""", "acknowledged")]
    [InlineData("a,b,c;d\nx;5\n", "", """{"a,b,c":"x","d":"5"}""", "acknowledged")]
    [InlineData("a, b\nx,y\nz,1\n", "", """{"a":"x","b":"y"} {"a":"z","b":"1"}""", "acknowledged")]
    [InlineData("a;b\nx,y;z\n1,5;2\n", "", """{"a":"x,y","b":"z"} {"a":"1,5","b":"2"}""", "acknowledged")]
    [InlineData(",a\nx,y\nz,1\n", "", """{"column1":"x","a":"y"} {"column1":"z","a":"1"}""", "acknowledged")]
    [InlineData("a\tb\r\n1\t\"x\r\n2\ty\"\r\n", "--quoting=off", """{"a":"1","b":"\"x"} {"a":"2","b":"y\""}""", "acknowledged")]
    [InlineData("a\tb\n1\t\"x\n2\ty\"\n", "--quoting=on", """{"a":"1","b":"x\n2\ty"}""", "acknowledged")]
    [InlineData("From,2026-01-01\nBy,shop\n\na,b,c\nx,y,z\n", "", """{"a":"x","b":"y","c":"z"}""", "the header is in line 4")]
    [InlineData("\ufeffa\né\n", "--encoding=ansi", """{"a":"é"}""", "the input is read as utf-8")]
    [InlineData("1,x\n2,y\n", "", """{"1":"2","x":"y"}""", "warning: line 1 is the header")]
    [InlineData("a,b,c\nTotal,,5\n", "", """{"a":"Total","b":"","c":"5"}""", "warning: line 2 looks like a row of totals")]
    public async Task Ambiguous_files_are_read_correctly_or_with_a_note(string file, string option, string records, string note)
    {
        string topic = await broker.NewTopic();
        Assert.StartsWith(note, (await Produce(topic, Encoding.UTF8.GetBytes(file), option == "" ? [] : [option])).MustSucceed().Error);
        Assert.Equal(records + " ", (await broker.Run("consume", topic, "-D", " ")).Output);
    }

    [Fact]
    public async Task A_path_means_the_same_in_keys_columns_and_conditions()
    {
        const string Value = """{"items":[{"sku":"a"},{"sku":"b"}],"x, y":{"z.z":"b"},"Price [EUR]":7}""";
        string topic = await broker.NewTopic();
        string[] paths = ["items[1].sku", "items.1.sku", "\"x, y\".\"z.z\"", "'x, y'[\"z.z\"]"];
        foreach (string path in paths)
        {
            (await broker.RunWith(Value, "produce", topic, "--key-field", path)).MustSucceed();
            string columns = $"%k,{path},value.{path},Price [EUR]";
            CliRun found = await broker.Run("search", topic, "-w", $"value.{path} = b", "--from", "-1", "-o", "csv", "--columns", columns);
            Assert.EndsWith("\nb,b,b,7\n", found.MustSucceed().Output);
        }

        Assert.Contains("name one", (await broker.RunWith(Value, "produce", topic, "--key-field", "items[*].sku")).Error);
        (await broker.RunWith("""{"value":{"a":1},"a":2,"b":3}""", "produce", topic)).MustSucceed();
        Assert.EndsWith("\n1,\n", (await broker.Run("consume", topic, "-o", "csv", "--columns", "value.a,value.b")).Output);
    }

    [Theory]
    [InlineData("""{"id":2}{"id":3}""")]
    [InlineData("""{"id":4,"tot""")]
    public async Task A_key_is_taken_from_whole_objects_only(string line)
    {
        CliRun run = await broker.RunWith(line, "produce", await broker.NewTopic(), "--key-field", "id");
        Assert.Contains("record 1 is not one JSON object", run.Error);
        Assert.Equal(2, run.ExitCode);
    }

    [Fact]
    public async Task A_very_wide_row_round_trips_unchanged()
    {
        string topic = await broker.NewTopic();
        IEnumerable<int> columns = Enumerable.Range(0, 50_000);
        string file = $"{string.Join(',', columns.Select(i => $"c{i}"))}\n{string.Join(',', columns)}\n";
        (await Produce(topic, Encoding.UTF8.GetBytes(file), [])).MustSucceed();
        Assert.Equal(file, (await broker.Run("consume", topic, "-o", "csv", "--columns", "*")).Output);
    }

    [Fact]
    public async Task Every_command_can_write_for_a_spreadsheet_and_binary_numbers_are_hexadecimal()
    {
        string topic = await broker.NewTopic();
        (await broker.Run("topic", "alter", topic, "-y", "-c", "cleanup.policy=compact")).MustSucceed();
        (await broker.RunWith("=2+3:\0\0\0\u0005", "produce", topic, "-K", ":")).MustSucceed();
        foreach (string[] command in (string[][])[["consume", topic], ["search", topic, "2+3"], ["table", "scan", topic, "-l"]])
        {
            Assert.Contains("'=2+3,0x00000005,", (await broker.Run([.. command, "-o", "csv", "--spreadsheet"])).Output);
            Assert.Contains("=2+3\t0x00000005", (await broker.Run([.. command, "-o", "tsv"])).Output);
            Assert.Contains("\\u0000\\u0005\"", (await broker.Run([.. command, "-o", "jsonl"])).Output);
            Assert.Contains("--spreadsheet needs -o csv", (await broker.Run([.. command, "--spreadsheet"])).Error);
        }
    }

    private Task<CliRun> Produce(string topic, byte[] file, string[] options) =>
        CliRun.With(["produce", topic, "-i", "csv", .. options], inputBytes: file, environment: broker.Environment);
}
