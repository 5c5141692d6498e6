using LogBroker.Client;

namespace LogBroker.Features.Tests;

/// <summary>Behaviour that the command line and the HTTP routes share. Options have the names that the routes use.</summary>
public abstract class RecordInterfaceTests(ServerFixture fixture) : HttpScenario(fixture)
{
    [Theory]
    [InlineData("""{"key":"k","keyBase64":null,"value":"v","valueBase64":null}""")]
    [InlineData("""{"keyBase64":"aw==","key":null,"valueBase64":"dg==","value":null}""")]
    [InlineData("""{"key":null,"keyBase64":"aw==","value":"v","valueBase64":""}""")]
    [InlineData("""{"partition":null,"timestampMs":null,"valueSchemaId":null,"valueBranches":null,"headers":null,"key":"k","value":"v"}""")]
    public async Task Unset_fields_change_nothing(string json)
    {
        string topic = await TopicAsync();
        Assert.Null(await WriteAsync(topic, json));
        Record<string, string> stored = await Client.ReadAsync<string, string>(topic, Position.Start, Position.End).SingleAsync();
        Assert.Equal(("k", "v"), (stored.Key, stored.Value));
    }

    /// <summary>Regression: JavaScript drops a value that is undefined, and the record deleted its key.</summary>
    [Theory]
    [InlineData("""{"key":"k"}""")]
    [InlineData("""{"key":"k","valueBase64":null}""")]
    public async Task A_record_without_a_value_is_refused_and_an_exported_tombstone_is_not(string json)
    {
        string topic = await TopicAsync(1, "cleanup.policy=compact");
        Assert.Contains("has neither value nor valueBase64", await WriteAsync(topic, json));
        Assert.Null(await WriteAsync(topic, """{"key":"k","value":null}"""));
        Assert.Null(await WriteAsync(topic, await ReadAsync(topic, "from=0")));
        Assert.Equal([true, true], await Client.ReadAsync(topic, Position.Start, Position.End).Select(r => r.Value is null).ToListAsync());
    }

    [Fact]
    public async Task A_huge_field_name_is_refused_by_its_size() =>
        Assert.Contains("a name of 4000000 bytes", await WriteAsync(await TopicAsync(), $$"""{"{{new string('n', 4_000_000)}}":1}"""));

    [Fact]
    public async Task A_string_that_looks_like_JSON_stays_a_string()
    {
        string topic = await TopicAsync();
        await RegisterAsync(topic, """["null","long","string"]""");
        string[] values = ["\"Low\"", "\"null\"", "\"7\"", "7", "\"\\\"Heroes\\\"\""];
        Assert.Null(await WriteAsync(topic, string.Join('\n', values.Select(v => $$"""{"value":{{v}}}""")), $"schema={topic}"));
        HttpResult read = await Http.GetAsync($"topics/{topic}/records?decode");
        Assert.Equal(values, read.Lines.Select(line => line.GetProperty("value").GetRawText()));
    }

    [Fact]
    public async Task Tombstones_reach_the_keys_of_another_partitioner()
    {
        string topic = await TopicAsync(6, "cleanup.policy=compact");
        string[] keys = ["a", "b", "c", "d"];
        await using var other = Client.CreateProducer<string, string>(topic, options: new() { Partitioner = Crc32Partitioner.Instance });
        await Task.WhenAll(keys.Select(key => other.ProduceAsync(key, "active").AsTask()));
        IEnumerable<string> tombstones = keys.Select(key => $$"""{"key":"{{key}}","value":null}""");
        Assert.Null(await WriteAsync(topic, string.Join('\n', tombstones), "partitioner=crc32"));
        await Assert.AllAsync(keys, async key => (await Http.GetAsync($"tables/{topic}?key={key}")).Fails(404, "UNKNOWN_KEY"));
    }

    [Fact]
    public async Task A_key_of_an_older_schema_is_found()
    {
        string topic = await TopicAsync(1, "cleanup.policy=compact");
        await RegisterAsync(topic, "\"int\"");
        Assert.Null(await WriteAsync(topic, """{"key":1,"value":"tea"}""", $"keySchema={topic}"));
        await RegisterAsync(topic, "\"long\"");
        Assert.Contains("tea", await GetAsync(topic, "1", $"keySchema={topic}"));
    }

    [Theory]
    [InlineData("from=-2", "c d")]
    [InlineData("from=1&until=3", "b c")]
    [InlineData("until=-3", "a")]
    public async Task Reading_a_range_returns_exactly_its_records(string options, string values)
    {
        string topic = await TopicAsync();
        await Http.WriteAsync(topic, "a b c d");
        Assert.Equal(values, new HttpResult(200, await ReadAsync(topic, options)).Values);
    }

    /// <summary>Returns the error, or null.</summary>
    protected abstract Task<string?> WriteAsync(string topic, string lines, string options = "");

    protected abstract Task<string> ReadAsync(string topic, string options);

    protected abstract Task<string> GetAsync(string topic, string key, string options);
}

[Collection(ServerDefinition.Name)]
public sealed class HttpInterfaceTests(ServerFixture fixture) : RecordInterfaceTests(fixture)
{
    protected override async Task<string?> WriteAsync(string topic, string lines, string options = "") =>
        await Http.PostAsync($"topics/{topic}/records?{options}", lines) is { Status: not 200 } failed ? failed.Body : null;

    protected override async Task<string> ReadAsync(string topic, string options) =>
        (await Http.GetAsync($"topics/{topic}/records?{options}")).Ok().Body;

    protected override async Task<string> GetAsync(string topic, string key, string options) =>
        (await Http.GetAsync($"tables/{topic}?key={key}&{options}")).Ok().Body;
}

[Collection(ServerDefinition.Name)]
public sealed class CommandLineInterfaceTests(ServerFixture fixture) : RecordInterfaceTests(fixture)
{
    protected override async Task<string?> WriteAsync(string topic, string lines, string options = "") =>
        await RunAsync($"produce {topic} -i jsonl", options, lines) is { ExitCode: not 0 } failed ? failed.Error : null;

    protected override async Task<string> ReadAsync(string topic, string options) =>
        (await RunAsync($"consume {topic} -o jsonl", options)).MustSucceed().Output;

    protected override async Task<string> GetAsync(string topic, string key, string options) =>
        (await RunAsync($"table get {topic} {key} --linearizable -o jsonl", options)).MustSucceed().Output;

    private Task<CliRun> RunAsync(string command, string options, string input = "")
    {
        string[] flags = options.Replace("keySchema", "key-schema").Split('&', StringSplitOptions.RemoveEmptyEntries);
        return CliRun.With([.. command.Split(' '), .. flags.Select(flag => "--" + flag), "-s", Server.GrpcAddress], input);
    }
}
