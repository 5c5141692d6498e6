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
    private const string UnverifiedSuffix = "-unverified";

    private readonly Dictionary<string, WarmBroker> _byName = [];

    /// <summary>How long a broker may take to delete the topics of a run.</summary>
    public TimeSpan DeletionLimit { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>The name of the broker that serves a system's run: that of the system, unless the run needs another setting.</summary>
    public static string NameOf(string system, Scenario scenario) => scenario.SkipsVerification ? system + UnverifiedSuffix : system;

    /// <summary>The system's broker, which the first call starts and warms up. Null if the scenario needs a broker of its own.</summary>
    public async Task<WarmBroker?> GetAsync(string system, Scenario scenario, BrokerStart start, CancellationToken cancellationToken)
    {
        if (BrokerSetup.Of(scenario) is not { } setup || options.KeepData)
        {
            return null;
        }

        var clients = new KafkaClients(options.KafkaHome, options.KgoBench);
        if (!_byName.TryGetValue(NameOf(system, scenario), out WarmBroker? broker))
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

            _byName.Add(NameOf(system, scenario), broker);
        }

        await broker.WarmUpTlsAsync(system, scenario, clients, cancellationToken);
        return broker;
    }

    /// <summary>Null if no warm broker has this name.</summary>
    public WarmBroker? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>Call before a run: stops the brokers that it cannot use.</summary>
    public async Task KeepOnlyForAsync(Scenario scenario)
    {
        foreach ((string name, WarmBroker broker) in _byName.ToArray())
        {
            bool isUnused = name.EndsWith(UnverifiedSuffix, StringComparison.Ordinal) && !scenario.ComparesVerification;
            if (broker.Setup != BrokerSetup.Of(scenario) || isUnused || !broker.IsRunning)
            {
                await StopAsync(name);
            }
        }
    }

    /// <summary>Call after a run. A broker that cannot delete the run's topics is stopped, and the next run gets a new one.</summary>
    public async Task DeleteTopicsAsync(string name, CancellationToken cancellationToken)
    {
        if (!_byName.TryGetValue(name, out WarmBroker? broker))
        {
            return;
        }

        try
        {
            await broker.DeleteTopicsAsync(cancellationToken);
        }
        catch (Exception e) when (e is BenchException or SocketException or IOException)
        {
            await StopAsync(name);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (string name in _byName.Keys.ToArray())
        {
            await StopAsync(name);
        }
    }

    private async Task StopAsync(string name)
    {
        await _byName[name].DisposeAsync();
        _byName.Remove(name);
    }
}
