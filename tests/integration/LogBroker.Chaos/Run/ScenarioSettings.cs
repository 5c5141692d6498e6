namespace LogBroker.Chaos;

/// <summary>The settings of a scenario.</summary>
internal sealed record ScenarioSettings
{
    /// <summary>The network, owned by the scenario. If null, <see cref="HasProxies"/> selects one.</summary>
    public NodeNetwork? Network { get; init; }

    /// <summary>True puts proxies between the nodes; false connects them directly, without network faults.</summary>
    public bool HasProxies { get; init; }

    /// <summary>True keeps data on loop images, whose power can be cut; needs root.</summary>
    public bool HasImages { get; init; }

    /// <summary>True allows delaying the nodes' fsyncs; needs a C compiler.</summary>
    public bool HasSlowDisk { get; init; }

    /// <summary>The variables of the nodes' environment, given the run's directory. Not together with a slow disk.</summary>
    public Func<string, Dictionary<string, string>> EnvironmentIn { get; init; } = _ => [];

    public int Partitions { get; init; } = 3;

    /// <summary>Small, so that faults coincide with segment rolls.</summary>
    public int SegmentBytes { get; init; } = 256 * 1024;

    public IReadOnlyList<WriterSettings> Writers { get; init; } =
    [
        new(1, true, TimeSpan.FromSeconds(30), 150),
        new(2, true, TimeSpan.FromSeconds(2), 100),
        new(3, false, TimeSpan.FromSeconds(3), 80),
    ];

    public int Readers { get; init; } = 2;

    /// <summary>The directory for logs and, without images, data. Null uses a temporary one that is deleted on success.</summary>
    public string? Directory { get; init; }
}
