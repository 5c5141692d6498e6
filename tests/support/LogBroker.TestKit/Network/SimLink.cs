using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>The network's fault rates; all off by default.</summary>
internal sealed record SimNetworkFaults
{
    /// <summary>The fraction of messages that are silently dropped.</summary>
    public double Loss { get; init; }

    /// <summary>The fraction of messages that arrive twice, the second time late.</summary>
    public double Duplication { get; init; }

    /// <summary>The fraction of messages that are delayed and overtaken.</summary>
    public double Reordering { get; init; }

    public long DelayTicksMin { get; init; } = SimScheduler.Ms(0.05);

    public long DelayTicksMax { get; init; } = SimScheduler.Ms(0.5);

    /// <summary>The maximum extra delay of late messages.</summary>
    public long LateTicksMax { get; init; } = SimScheduler.Ms(200);

    /// <summary>The bandwidth for log entries in each direction; 0 for no limit.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>True if in-flight messages of a broken link or a dead process may still arrive.</summary>
    public bool OldMessagesArrive { get; init; }

    /// <summary>The fraction of killed processes whose peers get no connection reset.</summary>
    public double SilentEnds { get; init; }
}

/// <summary>One direction between two machines.</summary>
internal sealed class SimPath
{
    /// <summary>True while nothing gets through.</summary>
    public bool IsCut { get; set; }

    /// <summary>Nothing arrives before this moment; nothing is lost.</summary>
    public long ClogUntilTicks { get; set; }

    public long LastTicks { get; set; }

    public long BusyUntilTicks { get; set; }
}

/// <summary>
/// A TCP-like connection from one node to another. It is up once both ends know of it. When it breaks, the live ends are notified and the
/// dialer reconnects.
/// </summary>
internal sealed class SimLink(SimNetwork network, NodeId dialer, NodeId acceptor)
{
    private static readonly long HandshakeTicks = SimScheduler.Ms(1);
    private static readonly long BackoffTicksMin = SimScheduler.Ms(50);
    private static readonly long BackoffTicksMax = SimScheduler.Ms(1_000);
    private static readonly long SilenceTicksMin = SimScheduler.Ms(2_000);
    private static readonly long SilenceTicksMax = SimScheduler.Ms(15_000);

    private SimEvent? _dial;

    public bool IsUp { get; private set; }

    /// <summary>Rises with each break.</summary>
    public int Incarnation { get; private set; }

    /// <summary>Tries to connect after a delay.</summary>
    public void Dial(long afterTicks)
    {
        _dial?.Cancel();
        _dial = network.Cluster.Scheduler.After(afterTicks, TryDial);
    }

    /// <summary>Tries to connect now, unless the link is up or an attempt is scheduled.</summary>
    public void DialUnlessBusy()
    {
        if (!IsUp && _dial is not { IsPending: true })
        {
            Dial(0);
        }
    }

    /// <summary>One end restarted. Breaks the old link and notifies the other end if it had not noticed.</summary>
    public void Restarted(NodeId restarted) => Break(isGone: false, except: restarted);

    public void ProcessGone(NodeId node, bool isSilent)
    {
        _dial?.Cancel();
        if (!IsUp)
        {
            return;
        }

        NodeId other = node == dialer ? acceptor : dialer;
        bool isSeen = !isSilent && !network.Path(node, other).IsCut && !network.Random.Chance(network.Faults.SilentEnds);
        long after = isSeen
            ? network.Random.Between(0, SimScheduler.Ms(5))
            : network.Random.Between(SilenceTicksMin, SilenceTicksMax);
        int incarnation = Incarnation;
        network.Cluster.Scheduler.After(after, () =>
        {
            if (Incarnation == incarnation)
            {
                Break(isGone: isSeen && network.PortOf(node) is null);
            }
        });
    }

    /// <summary>Breaks the link and notifies the live ends, except one that never knew of it.</summary>
    public void Break(bool isGone, NodeId except = default)
    {
        if (!IsUp)
        {
            return;
        }

        IsUp = false;
        Incarnation++;
        network.Cluster.Trace.Note("link down", dialer.Value, acceptor.Value, isGone ? 1 : 0);
        Notify(dialer, acceptor, isGone, except);
        Notify(acceptor, dialer, isGone, except);
        if (network.PortOf(dialer) is not null)
        {
            Dial(network.Random.Between(HandshakeTicks, BackoffTicksMin));
        }
    }

    private void Notify(NodeId end, NodeId lost, bool isGone, NodeId except)
    {
        if (network.PortOf(end) is { } port && end != except)
        {
            network.Cluster.Scheduler.After(0, () => NotifyNow(port, lost, isGone));
        }
    }

    private void NotifyNow(SimTransport port, NodeId lost, bool isGone)
    {
        if (network.PortOf(port.Node.Id) == port)
        {
            port.Node.Enter(() => port.Receiver?.LinkDown(lost, isGone));
        }
    }

    private void TryDial()
    {
        SimTransport? from = network.PortOf(dialer);
        if (IsUp || from?.Receiver is null || !from.Dials(acceptor))
        {
            return;
        }

        if (!from.ShakeHands(acceptor))
        {
            Dial(network.Random.Between(BackoffTicksMin, BackoffTicksMax));
            return;
        }

        SimTransport to = network.PortOf(acceptor)!;
        IsUp = true;
        network.Cluster.Trace.Note("link up", dialer.Value, acceptor.Value);
        from.Node.Enter(() => from.Receiver?.LinkUp(to.Self));
        to.Node.Enter(() => to.Receiver?.LinkUp(from.Self));
    }
}
