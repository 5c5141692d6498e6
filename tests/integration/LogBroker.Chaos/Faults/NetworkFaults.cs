namespace LogBroker.Chaos;

/// <summary>Faults 21 to 27: network partitions, delays, and lost requests or responses.</summary>
internal static class NetworkFaults
{
    public static IReadOnlyList<FaultKind> All { get; } =
    [
        new("one node is isolated", 5, (scenario, random) => Isolate(scenario, ProcessFaults.Leader(scenario, random), random)),
        new("one direction is cut", 4, CutOneWay),
        new("a leader is not heard", 3, (scenario, random) => Mute(scenario, ProcessFaults.Leader(scenario, random), random)),
        new("a leader does not hear", 3, (scenario, random) => Deafen(scenario, ProcessFaults.Leader(scenario, random), random)),
        new("two nodes do not hear each other", 4, Separate),
        new("links flap", 3, Flap),
        new("swizzle-clog", 3, Swizzle),
        new("everything is late", 3, Delay),
        new("connections are reset", 3, Reset),
        new("a link is narrow", 2, (scenario, random) => Narrow(scenario, ProcessFaults.Leader(scenario, random))),
        new("answers are lost", 4, (scenario, random) => DropResponses(scenario, ProcessFaults.Leader(scenario, random))),
        new("requests come very late", 3, (scenario, random) => HoldRequests(scenario, ProcessFaults.Leader(scenario, random))),
    ];

    public static Fault Isolate(ChaosScenario scenario, int node, Random random) =>
        Of(scenario, random, 21, $"{ProcessFaults.Names(node)} isolated", network => network.IsolateAsync(node));

    /// <summary>Drops a node's outbound peer traffic. Inbound traffic still arrives.</summary>
    public static Fault Mute(ChaosScenario scenario, int node, Random random) =>
        Of(scenario, random, 22, $"{ProcessFaults.Names(node)} is not heard", async network =>
        {
            foreach (int other in ChaosScenario.Others(node))
            {
                await network.CutAsync(node, other);
            }
        });

    /// <summary>Drops a node's inbound peer traffic. Outbound traffic still arrives.</summary>
    public static Fault Deafen(ChaosScenario scenario, int node, Random random) =>
        Of(scenario, random, 22, $"{ProcessFaults.Names(node)} does not hear", async network =>
        {
            foreach (int other in ChaosScenario.Others(node))
            {
                await network.CutAsync(other, node);
            }
        });

    public static Fault Separate(ChaosScenario scenario, int one, int other, Random random) =>
        Of(scenario, random, 23, $"nodes {one} and {other} do not hear each other", network => network.SeparateAsync(one, other));

    /// <summary>Limits a node's outbound bandwidth to 256 kbit/s.</summary>
    public static Fault Narrow(ChaosScenario scenario, int node)
    {
        const int KilobitsPerSecond = 256;
        return new Fault(
            25,
            $"{ProcessFaults.Names(node)} can send {KilobitsPerSecond} kbit/s",
            () => Namespaces().LimitRateAsync(node, KilobitsPerSecond),
            () => Namespaces().LiftRateAsync(node));

        NamespaceNetwork Namespaces() => scenario.Cluster.Network as NamespaceNetwork
            ?? throw new FaultUnavailableException("A narrow link needs network namespaces.");
    }

    /// <summary>Drops a node's responses to clients, then resets the connections, so clients retry committed batches.</summary>
    public static Fault DropResponses(ChaosScenario scenario, int node) => new(
        26,
        $"answers of {ProcessFaults.Names(node)} to clients are lost",
        () => scenario.Cluster.Network.DropResponsesAsync(node),
        () => scenario.Cluster.Network.HealAsync(isLate: false))
    {
        HoldMax = TimeSpan.FromSeconds(2),
    };

    /// <summary>Holds requests to a leader until leadership has moved, then delivers them to the former leader.</summary>
    public static Fault HoldRequests(ChaosScenario scenario, int node) => new(
        27,
        $"requests to {ProcessFaults.Names(node)} come after it was isolated and back",
        async () =>
        {
            await scenario.Cluster.Network.HoldRequestsAsync(node);
            await scenario.Cluster.Network.IsolateAsync(node);
        },
        () => scenario.Cluster.Network.HealAsync(isLate: true))
    {
        HoldMin = TimeSpan.FromSeconds(3),
        HoldMax = TimeSpan.FromSeconds(6),
    };

    private static Fault CutOneWay(ChaosScenario scenario, Random random)
    {
        int from = ProcessFaults.Any(random);
        int to = ChaosScenario.Others(from)[random.Next(2)];
        return Of(scenario, random, 22, $"nothing of node {from} reaches node {to}", network => network.CutAsync(from, to));
    }

    private static Fault Separate(ChaosScenario scenario, Random random)
    {
        int[] pair = ChaosScenario.Others(ProcessFaults.Any(random));
        return Separate(scenario, pair[0], pair[1], random);
    }

    private static Fault Flap(ChaosScenario scenario, Random random) => Of(scenario, random, 24, "a link flaps", async network =>
    {
        int[] pair = ChaosScenario.Others(ProcessFaults.Any(random));
        for (int i = 0; i < 8; i++)
        {
            await network.SeparateAsync(pair[0], pair[1]);
            await Wait.ForAsync(TimeSpan.FromMilliseconds(random.Next(20, 400)));
            await network.HealAsync(isLate: random.Next(2) == 0);
            await Wait.ForAsync(TimeSpan.FromMilliseconds(random.Next(20, 400)));
        }
    });

    // Blocks every link direction one by one in random order, then restores them all together.
    private static Fault Swizzle(ChaosScenario scenario, Random random) => Of(scenario, random, 24, "swizzle-clog", async network =>
    {
        (int From, int To)[] directions = [(1, 2), (2, 1), (1, 3), (3, 1), (2, 3), (3, 2)];
        random.Shuffle(directions);
        foreach (var (from, to) in directions.AsSpan(0, random.Next(3, 7)).ToArray())
        {
            await network.CutAsync(from, to);
            await Wait.ForAsync(TimeSpan.FromMilliseconds(random.Next(20, 500)));
        }
    });

    private static Fault Delay(ChaosScenario scenario, Random random)
    {
        var time = TimeSpan.FromMilliseconds(random.Next(5, 250));
        return Of(scenario, random, 25, $"everything is late by {time.TotalMilliseconds} ms", network => network.DelayAsync(time));
    }

    private static Fault Reset(ChaosScenario scenario, Random random) =>
        Of(scenario, random, 25, "connections between nodes are reset", async network =>
        {
            for (int i = 0; i < 5; i++)
            {
                await network.ResetAsync();
                await Wait.ForAsync(TimeSpan.FromMilliseconds(random.Next(10, 300)));
            }
        });

    private static Fault Of(ChaosScenario scenario, Random random, int row, string name, Func<NodeNetwork, Task> begin)
    {
        bool isLate = random.Next(2) == 0;
        return new Fault(
            row,
            name + (isLate ? ", what waited comes late" : ", what waited is lost"),
            () => begin(scenario.Cluster.Network),
            () => scenario.Cluster.Network.HealAsync(isLate));
    }
}
