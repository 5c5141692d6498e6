namespace LogBroker.Features.Tests.Mirroring;

public sealed class StandbyArchiveTests : StandbyScenario
{
    internal override bool IsEastInMemory => false;

    [HeavyFact]
    public async Task Local_records_are_copied_while_the_archive_of_the_source_is_unavailable()
    {
        await East.RunAsync("topic create t -p 1 -c remote.storage.enable=true -c local.retention.bytes=64KiB -c segment.bytes=64KiB");
        for (int i = 0; i < 12; i++)
        {
            await East.ProduceAsync("t", new string('x', 20_000));
        }

        await CopyAsync();
        await Wait.UntilAsync(async () => await East.Client.Archive.GetStatusAsync() is { Partitions: [{ LocalStartOffset: > 0 }] });
        string store = (await East.Client.Archive.GetStatusAsync()).Nodes[0].Url;
        await East.Server.Nodes[0].StopAsync();
        Directory.Move(store, store + "-unmounted");
        await East.Server.Nodes[0].StartAsync();
        await East.ProduceAsync("t", "newest");

        await using RunningMirror mirror = Start();
        await mirror.UntilEndAsync(13);
        Assert.Equal("newest", await West.RunAsync("consume t --from 12"));
        Assert.Equal(0, (await West.Client.Topics.GetAsync("t")).Partitions[0].LogStartOffset);
    }
}
