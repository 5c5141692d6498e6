using LogBroker.Cli;

namespace LogBroker.Client.Tests;

/// <summary>The files that <c>group reset --to-file</c> reads.</summary>
public sealed class OffsetFileTests
{
    /// <summary>Regression: the old offsets of a saved plan were taken for the new ones.</summary>
    [Theory]
    [InlineData("tsv")]
    [InlineData("csv")]
    [InlineData("csv --spreadsheet")]
    [InlineData("table")]
    [InlineData("json")]
    [InlineData("jsonl")]
    public async Task ASavedPlanAndAnExportAreReadInEveryFormat(string format)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 2));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 10);
        await ConsumerRun.ProduceAsync(client, 0, 10, partition: 1);
        broker.Partition("t").Trim(4);
        (await CliCall.RunAsync(broker, ["group", "reset", "g", "t", "--to", "0=9", "--apply"])).MustSucceed();
        string[] output = ["-o", .. format.Split(' ')];

        string plan = (await CliCall.RunAsync(broker, ["group", "reset", "g", "--to", "2", .. output])).MustSucceed().Output;
        (await CliCall.RunAsync(broker, ["group", "reset", "g", "--to-file", "-", "--apply"], input: plan)).MustSucceed();
        Assert.Equal([4, 2], (await client.Groups.GetCommittedAsync("g")).Select(static o => o.Offset));

        string export = (await CliCall.RunAsync(broker, ["group", "export", "g", .. output])).MustSucceed().Output;
        (await CliCall.RunAsync(broker, ["group", "reset", "copy", "--to-file", "-", "--apply"], input: export)).MustSucceed();
        Assert.Equal([4, 2], (await client.Groups.GetCommittedAsync("copy")).Select(static o => o.Offset));
    }

    [Theory]
    [InlineData("t,0,5\nu,1,7\n\n", "t/0=5 u/1=7")] // Kafka's --export
    [InlineData("g,t,0,5\nother,t,0,9\n\"a,b\",t,0,1\ng,12,1,7\n", "t/0=5 12/1=7")] // the same for several groups
    [InlineData("\"a-topic-with-a-rather-long-name\",0,5\r\n", "a-topic-with-a-rather-long-name/0=5")]
    [InlineData("sep=;\rOffsets of g;;\r;;\rOffset;Topic;Partition;\r5; t ;0;\r", "t/0=5")]
    [InlineData("topic,partition,before,after,records\nt,0,100,20,-90\n", "t/0=20")] // edited after a review
    [InlineData("t\t0\t-1\t7\nt\t1\t7\t-1\t\n", "t/0=7 t/1=-1")]
    [InlineData("topic,partition,offset\nt,0,5\ntopic,partition,offset\nu,0,6\n", "t/0=5 u/0=6")]
    [InlineData("\\x30x12\t0\t5\n", "0x12/0=5")]
    public void ATableIsReadAsToolsAndSpreadsheetsSaveIt(string text, string offsets) =>
        Assert.Equal(offsets, string.Join(' ', OffsetFile.Parse(text, "g").Select(static o => $"{o.Key}={o.Value}")));

    [Theory]
    [InlineData("t\t0\t5\t9\n", "line 1 has 4 columns instead of 3")]
    [InlineData("t,0,5,-1\n", "line 1 has 4 columns instead of 3")]
    [InlineData("t,0,1,234\n", "line 1 has 4 columns instead of 3")]
    [InlineData("t\t0\t100\t20\t-90\n", "the last is not the fourth minus the third")]
    [InlineData("t\t0\t5\t9\t4\t0\n", "line 1 has 6 columns")]
    [InlineData("topic,partition,offset,new\nt,0,5,9\n", "line 1 has the extra column \"new\"")]
    [InlineData("topic,partition,offset,after\nt,0,5,9\n", "line 1 has the extra column \"offset\"")]
    [InlineData("topic,partition,offset\nt,0,5,9\n", "line 2 has \"9\" in a column without a name")]
    [InlineData("t;0;1,8E+09\n", "line 1: the offset is \"1,8E+09\"")]
    [InlineData("t,0,5\nt,0,6\n", "line 2: t/0 appears twice")]
    [InlineData("other,t,0,5\n", "no offsets of group \"g\", only of \"other\"")]
    [InlineData("{\"topic\":\"t\",\"partition\":0,\"offset\":1,\"after\":2}", "has both")]
    public void AFileThatCouldBeMisreadIsRefused(string text, string message) =>
        Assert.Contains(message, Assert.Throws<CliException>(() => OffsetFile.Parse(text, "g")).Message);
}
