using LogBroker.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace LogBroker.Chaos;

/// <summary>Kills and freezes nodes under two instances of <see cref="OrderService"/>, restarts those, and checks the history.</summary>
internal sealed class ServiceRun(
    ChaosCluster cluster, LogBrokerClient client, LoadBalancer balancer, string directory, CancellationToken stop)
{
    private const int Partitions = 6;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    /// <summary>Longer than a connection's ping and its timeout.</summary>
    private static readonly TimeSpan FreezeTime = TimeSpan.FromSeconds(25);

    private readonly OrderHistory _history = new();
    private int _members;

    public static async Task<(string Report, bool IsValid)> RunAsync(int seed, int rounds, string directory, CancellationToken stop)
    {
        await using var stage = await ChaosEnvironment.StartAsync(
            new ScenarioSettings { Network = new DirectNetwork(servesKafka: false), Directory = directory });
        await using var client = new LogBrokerClient(
            new LogBrokerClientOptions { Servers = stage.Cluster.Servers, RequestTimeout = Deadline });
        await client.Topics.EnsureAsync(OrderService.Topic, topic => (topic.Partitions, topic.ReplicationFactor) = (Partitions, 3), stop);

        await using var balancer = new LoadBalancer(stage.Cluster.Servers);
        var run = new ServiceRun(stage.Cluster, client, balancer, directory, stop);
        await run.KillAndRestartAsync(new Random(seed), rounds);
        return await run.DrainAndCheckAsync(seed);
    }

    private static async Task StopAsync(IHost instance)
    {
        using (instance)
        {
            await instance.StopAsync();
        }
    }

    private static void RequireRunning(IHost[] instances)
    {
        if (instances.Any(host => host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested))
        {
            throw new InvalidOperationException("an instance of the service has stopped by itself while a node was frozen");
        }
    }

    private async Task KillAndRestartAsync(Random random, int rounds)
    {
        IHost[] instances = [await StartInstanceAsync(), await StartInstanceAsync()];
        for (int round = 0; round < rounds; round++)
        {
            await UntilWorkingAsync();
            int failed = _history.Failed.Count;
            int[] victims = round % 4 == 1 ? [1, 2, 3] : [random.Next(1, 4)];
            await Task.WhenAll(victims.Select(cluster.KillAsync));
            await Wait.UntilAsync(() => victims.Length == 1 || _history.Failed.Count >= failed + 16, Deadline).WaitAsync(stop);
            await Task.WhenAll(victims.Select(cluster.StartAsync));

            await UntilWorkingAsync();
            await UntilCommittingAsync();
            await StopAsync(instances[round % 2]);
            instances[round % 2] = await StartInstanceAsync();
        }

        await FreezeAsync(random.Next(1, 4), instances);
        await UntilCommittingAsync();
        await Task.WhenAll(instances.Select(StopAsync));
    }

    /// <summary>One instance keeps running. The other starts again, and its first connection leads to the frozen node.</summary>
    private async Task FreezeAsync(int frozen, IHost[] instances)
    {
        await UntilWorkingAsync();
        await UntilCommittingAsync();
        await StopAsync(instances[0]);
        cluster.Pause(frozen);
        balancer.LeadNextConnectionTo(frozen);
        instances[0] = await StartInstanceAsync();
        await Wait.ForAsync(FreezeTime, stop);
        await UntilWorkingAsync();
        RequireRunning(instances);
        cluster.Resume(frozen);

        await UntilWorkingAsync();
    }

    private Task<IHost> StartInstanceAsync(bool takesOrders = true) =>
        OrderService.StartAsync(balancer.Address, _history, new MemberLog(directory, $"member{++_members}"), takesOrders);

    private async Task UntilWorkingAsync()
    {
        int flushed = _history.Flushed.Count;
        int handled = _history.Handled.Count;
        await Wait.UntilAsync(() => _history.Flushed.Count > flushed + 60 && _history.Handled.Count > handled + 20, Deadline)
            .WaitAsync(stop);
    }

    /// <summary>
    /// Waits for a new commit in every partition. A member that stops before it has reached the coordinator again gives up its last commit,
    /// and its records are repeated although it has logged no lost session.
    /// </summary>
    private async Task UntilCommittingAsync()
    {
        IReadOnlyList<GroupOffset> before = await client.Groups.GetCommittedAsync("billing", stop);
        await Wait.UntilAsync(
            async () => (await client.Groups.GetCommittedAsync("billing", stop)).Except(before).Count() == Partitions, Deadline);
    }

    private async Task<(string Report, bool IsValid)> DrainAndCheckAsync(int seed)
    {
        IHost last = await StartInstanceAsync(takesOrders: false);
        List<long> log = await client.ReadAsync<string, long>(OrderService.Topic, Position.Start, Position.End)
            .Select(record => record.Value).ToListAsync(stop);
        await Wait.UntilAsync(
            async () => (await client.Groups.GetCommittedAsync("billing", stop)).Sum(o => o.Offset) >= log.Count, Deadline);
        await StopAsync(last);

        string[] faults = [.. cluster.UnexpectedEnds, .. _history.Check(log)];
        string report = $"""
            # A service through kill -9 and a frozen node, seed {seed}

            | what | count |
            |---|---|
            | orders whose flush succeeded | {_history.Flushed.Count} |
            | orders whose flush failed | {_history.Failed.Count} |
            | records in the log | {log.Count} |
            | calls of the handler | {_history.Handled.Count} |
            | calls by members that then lost their session | {_history.Handled.Count(call => call.Ownership.IsLost)} |
            | anomalies | {faults.Length} |

            {string.Join('\n', faults.Take(20).Select(fault => "- " + fault))}

            """;
        return (report, faults.Length == 0);
    }
}
