using Grpc.HealthCheck;
using LogBroker.Cluster;
using ServingStatus = Grpc.Health.V1.HealthCheckResponse.Types.ServingStatus;

namespace LogBroker.Server.Stopping;

/// <summary>The lifecycle phase of the node.</summary>
internal enum NodePhase
{
    /// <summary>Recovering.</summary>
    Starting,

    /// <summary>Serving.</summary>
    Serving,

    /// <summary>Finishing what is in flight.</summary>
    Draining,
}

/// <summary>The result of a health probe.</summary>
internal readonly record struct ProbeResult(bool IsOk, string Text);

/// <summary>The state behind the HTTP probes and the gRPC health service. Thread-safe.</summary>
internal sealed class NodeHealth(HealthServiceImpl grpc)
{
    private static readonly string[] Services = ["", "logbroker.v1.Producer", "logbroker.v1.Consumer"];

    private volatile IBroker? _broker;
    private volatile NodePhase _phase = NodePhase.Starting;
    private volatile int _recoveredPercent;

    /// <summary>How much of the log was recovered, 0 to 100.</summary>
    public int RecoveredPercent
    {
        get => _recoveredPercent;
        set => _recoveredPercent = value;
    }

    /// <summary>Called before any port serves requests.</summary>
    public void Starting() => Set(NodePhase.Starting, ServingStatus.NotServing);

    /// <summary>Called once the broker is open and the gRPC port is bound.</summary>
    public void Serving(IBroker broker)
    {
        _broker = broker;
        _recoveredPercent = 100;
        Set(NodePhase.Serving, ServingStatus.Serving);
    }

    /// <summary>Called when a shutdown is requested.</summary>
    public void Draining() => Set(NodePhase.Draining, ServingStatus.NotServing);

    /// <summary>The liveness probe: passes unless a partition loop is stuck.</summary>
    public ProbeResult Live() => _broker is { Health.NeedsRestart: true }
        ? new ProbeResult(false, "not live: a partition loop is stuck; check the disk, and restart the node")
        : new ProbeResult(true, "live");

    /// <summary>The startup probe: passes once log recovery is done.</summary>
    public ProbeResult Startup() => _phase is NodePhase.Starting
        ? new ProbeResult(false, $"starting: {_recoveredPercent}% of the log recovered")
        : new ProbeResult(true, "started: 100% of the log recovered");

    /// <summary>
    /// The readiness probe: passes when this node can serve requests, regardless of partitions on other nodes. A full disk does not fail
    /// it, because disks fill up together, and clients must still connect to read and to free space.
    /// </summary>
    public ProbeResult Ready()
    {
        if (_phase is not NodePhase.Serving || _broker is not { } broker)
        {
            return new ProbeResult(false, _phase is NodePhase.Draining ? "not ready: draining" : "not ready: starting");
        }

        if (broker.NotReady is { } notReady)
        {
            return new ProbeResult(false, "not ready: " + notReady.Message);
        }

        if (broker.Health is { ShouldBeAvoided: true, Outdated: { } why })
        {
            return new ProbeResult(false, "not ready: " + why.Message);
        }

        return new ProbeResult(true, "ready");
    }

    /// <summary>The safe-to-stop probe: passes when stopping this node would cost no partition its majority.</summary>
    public Task<ProbeResult> SafeToStopProbe() => SafeToStop.Check(_broker);

    private void Set(NodePhase phase, ServingStatus status)
    {
        _phase = phase;
        foreach (string service in Services)
        {
            grpc.SetStatus(service, status);
        }
    }
}
