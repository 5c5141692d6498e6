using System.Text.Json;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary><c>logbroker search</c> against a broker.</summary>
[Collection(CliBrokerDefinition.Name)]
public sealed class CliSearchTests(CliBroker broker)
{
    [Fact]
    public async Task Matches_are_written_as_consume_writes_records()
    {
        string topic = await broker.NewTopic(2);
        (await broker.RunWith("a={\"n\":1}\nb={\"n\":-2}\nc=Refund\n", "produce", topic, "-K", "=", "-p", "1")).MustSucceed();
        async Task<CliRun> Search(params string[] args) => (await broker.Run(["search", topic, .. args])).MustSucceed();

        CliRun found = await Search("refund", "-i");
        Assert.Equal("Refund\n", found.Output);
        Assert.StartsWith("1 match in 3 records (", found.Error);
        Assert.Equal("1:1 b\n", (await Search("-w", "value.n exists", "-w", "key != a", "-f", "%p:%o %k")).Output);
        Assert.Equal("b={\"n\":-2}\n", (await Search("-K", "=", "--", "-2")).Output);
        Assert.Equal("b\nc\n", (await Search("-w", "key exists", "--from", "1=1", "-f", "%k")).Output);
        Assert.Contains("there may be more", (await Search("n", "-n", "1")).Error);

        CliRun none = await Search("value.n = 1", "-o", "json");
        Assert.Equal(0, JsonDocument.Parse(none.Output).RootElement.GetProperty("records").GetArrayLength());
        Assert.Contains("--where 'value.n = 1'", none.Error);
        Assert.Contains("note: no record that was read has the field \"value.m\"", (await Search("-w", "value.m = x")).Error);
        Assert.Contains("note: \"a*\" was compared literally", (await Search("-w", "key = a*")).Error);
    }

    [Fact]
    public async Task Mistakes_are_explained()
    {
        CliRun wrong = await broker.Run("search", "t", "--where", "value.n > many");
        Assert.Equal(2, wrong.ExitCode);
        Assert.Contains("\n  value.n > many\n            ^\n", wrong.Error);

        CliRun query = await broker.Run("search", "t", "--query", "a (b or c");
        Assert.Equal(2, query.ExitCode);
        Assert.Contains("--query: this parenthesis is not closed\n  a (b or c\n    ^\n", query.Error);
        Assert.Contains("does not apply to --count-by", (await broker.Run("search", "t", "--count-by", "1m", "--newest")).Error);
        Assert.Equal(2, (await broker.Run("search", "t", "--count-by", "0")).ExitCode);

        CliRun empty = await broker.Run("search", "t");
        Assert.Equal(2, empty.ExitCode);
        Assert.Contains("nothing to search for", empty.Error);
        Assert.Equal(3, (await broker.Run("search", "no-such-topic", "x")).ExitCode);
    }
}
