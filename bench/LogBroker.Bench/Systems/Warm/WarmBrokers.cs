using System.Net.Sockets;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Systems.Warm;

/// <summary>
/// Keeps one broker of each system running between runs, because a warm-up takes ten times as long as a measurement. One idles without
/// topics while the other is measured. Used by one caller at a time.
/// </summary>
internal sealed class WarmBrokers(RunOptions options) : IAsyncDisposable
{
    private readonly Dictionary<string, WarmBroker> _bySystem = [];

    /// <summary>How long a broker may take to delete the topics of a run.</summary>
    public TimeSpan DeletionLimit { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The system's broker, which the first call starts and warms up. Null if the scenario needs a broker of its own.</summary>
    public async Task<WarmBroker?> GetAsync(string system, Scenario scenario, BrokerStart start, CancellationToken cancellationToken)
    {
        if (BrokerSetup.Of(scenario) is not { } setup || options.KeepData)
        {
            return null;
        }

        var clients = new KafkaClients(options.KafkaHome, options.KgoBench);
        if (!_bySystem.TryGetValue(system, out WarmBroker? broker))
        {
            broker = new WarmBroker(setup, options) { DeletionLimit = DeletionLimit };
            try
            {
                await broker.StartAsync(system, scenario, start, clients, cancellationToken);
            }
            catch
            {
                await broker.DisposeAsync();
                throw;
            }

            _bySystem.Add(system, broker);
        }

        await broker.WarmUpTlsAsync(system, scenario, clients, cancellationToken);
        return broker;
    }

    /// <summary>Null if the system has no warm broker.</summary>
    public IReadOnlyList<double>? WarmupMediansOf(string system) => _bySystem.GetValueOrDefault(system)?.WarmupMedians;

    /// <summary>Call before a run: stops the brokers that it cannot use.</summary>
    public async Task KeepOnlyForAsync(Scenario scenario)
    {
        foreach ((string system, WarmBroker broker) in _bySystem.ToArray())
        {
            if (broker.Setup != BrokerSetup.Of(scenario) || !broker.IsRunning)
            {
                await StopAsync(system);
            }
        }
    }

    /// <summary>Call after a run. A broker that cannot delete the run's topics is stopped, and the next run gets a new one.</summary>
    public async Task DeleteTopicsAsync(string system, CancellationToken cancellationToken)
    {
        if (!_bySystem.TryGetValue(system, out WarmBroker? broker))
        {
            return;
        }

        try
        {
            await broker.DeleteTopicsAsync(cancellationToken);
        }
        catch (Exception e) when (e is BenchException or SocketException or IOException)
        {
            await StopAsync(system);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (string system in _bySystem.Keys.ToArray())
        {
            await StopAsync(system);
        }
    }

    private async Task StopAsync(string system)
    {
        await _bySystem[system].DisposeAsync();
        _bySystem.Remove(system);
    }
}
