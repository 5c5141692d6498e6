using LogBroker.Client;
using LogBroker.Features.Tests.Mirroring;

namespace LogBroker.Features.Tests;

/// <summary>One topic of a queue is lost with node 3, and a recovery gives its offsets to new records. The other topics survive.</summary>
public sealed class RecoveredDeadLetterTests : IAsyncLifetime
{
    private Site _site = null!;

    public async ValueTask InitializeAsync()
    {
        LogBrokerTestServer server = await ServerTests.StartAsync(new LogBrokerTestServerOptions { Nodes = 3, InMemory = false });
        _site = new Site(server, server.CreateClient());
        await _site.RunAsync("topic create t -p 1");
        await _site.RunAsync("topic create t.dead -p 1");
        await _site.RunAsync("queue create work -t t");
    }

    public async ValueTask DisposeAsync()
    {
        await _site.Client.DisposeAsync();
        await _site.Server.DisposeAsync();
    }

    [HeavyFact]
    public async Task A_new_dead_letter_at_the_offset_of_a_redriven_one_is_open()
    {
        await RejectAsync("bad-old");
        await _site.RunAsync("queue redrive work --yes");
        await _site.WorkAsync("work", "t", rejectsBad: false);
        await LoseAsync("t.dead");

        await RejectAsync("bad-new");
        Assert.Equal(1, Assert.Single(await _site.OpenDeadLettersAsync("work")));
        await _site.RunAsync("queue redrive work --yes");
        Assert.Equal("bad-new", await _site.WorkAsync("work", "t", rejectsBad: false));
        Assert.Empty(await _site.OpenDeadLettersAsync("work"));
    }

    [HeavyFact]
    public async Task A_dead_letter_of_a_lost_job_does_not_redrive_the_job_that_has_its_offset_now()
    {
        await RejectAsync("bad-lost");
        await LoseAsync("t");
        await _site.ProduceAsync("t", "other");
        Assert.Equal("other", await _site.WorkAsync("work", "t"));

        RedriveResult result = await _site.Client.Queues.RedriveAsync("work", new RedriveOptions { Copy = true });
        Assert.Equal((0, 1), (result.Redriven, result.Copied));
        Assert.Equal("bad-lost", await _site.WorkAsync("work", "t", rejectsBad: false));
    }

    private async Task RejectAsync(string job)
    {
        await _site.ProduceAsync("t", job);
        Assert.Equal(job, await _site.WorkAsync("work", "t"));
    }

    private async Task LoseAsync(string topic)
    {
        await _site.RunAsync($"cluster reassign -t {topic} --to 3 --apply --wait");
        string[] survivors = [.. _site.Server.Nodes.Take(2).Select(node => Path.Combine(_site.Server.DirectoryPath!, $"node-{node.Id}"))];
        await Wait.UntilAsync(() => Task.FromResult(
            survivors.All(directory => Directory.GetDirectories(Path.Combine(directory, "topics"), topic + "~*").Length == 0)));
        await Task.WhenAll(_site.Server.Nodes.Select(node => node.StopAsync()));
        foreach (string directory in survivors)
        {
            (await CliRun.Of("storage", "recover", directory, "--lost", "3", "--apply")).MustSucceed();
        }

        await Task.WhenAll(_site.Server.Nodes.Take(2).Select(node => node.StartAsync()));
    }
}
