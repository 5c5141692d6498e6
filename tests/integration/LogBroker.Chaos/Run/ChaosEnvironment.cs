namespace LogBroker.Chaos;

/// <summary>
/// A reusable cluster of three nodes with their network and disks. Runs one scenario at a time. A passing scenario leaves it unchanged
/// except for one more topic. Not thread-safe.
/// </summary>
internal sealed class ChaosEnvironment : IAsyncDisposable
{
    private readonly ScenarioSettings _settings;
    private int _scenarios;

    private ChaosEnvironment(ScenarioSettings settings, string directory, ChaosCluster cluster, SlowDisk? slowDisk)
    {
        _settings = settings;
        Directory = directory;
        Cluster = cluster;
        SlowDisk = slowDisk;
    }

    public string Directory { get; }

    public ChaosCluster Cluster { get; }

    /// <summary>Delays the nodes' fsyncs; null if there is no slow disk.</summary>
    public SlowDisk? SlowDisk { get; }

    /// <summary>Starts the nodes.</summary>
    public static async Task<ChaosEnvironment> StartAsync(ScenarioSettings settings)
    {
        string directory = settings.Directory ?? System.IO.Directory.CreateTempSubdirectory("logbroker-chaos-").FullName;
        NodeDisks disks = settings.HasImages ? await ImageDisks.MakeAsync(directory) : new PlainDisks(directory);
        var slowDisk = settings.HasSlowDisk ? await SlowDisk.BuildAsync(directory) : null;
        NodeNetwork network = settings.Network ?? (settings.HasProxies ? new ProxyNetwork() : new DirectNetwork());
        var cluster = await ChaosCluster.StartAsync(
            directory, network, disks, node => slowDisk?.EnvironmentOf(node) ?? settings.EnvironmentIn(directory));
        return new ChaosEnvironment(settings, directory, cluster, slowDisk);
    }

    /// <summary>Whether a scenario with these settings can use this cluster.</summary>
    public bool Suits(ScenarioSettings wanted) =>
        wanted.Network is null && wanted.Directory is null && _settings.Network is null && _settings.HasImages == wanted.HasImages
        && (_settings.HasProxies || !wanted.HasProxies) && (_settings.HasSlowDisk || !wanted.HasSlowDisk);

    /// <summary>An unused topic name.</summary>
    public string NewTopic() => $"chaos-{++_scenarios}";

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        if (_settings.Directory is null)
        {
            System.IO.Directory.Delete(Directory, recursive: true);
        }
    }
}
