using System.Diagnostics;
using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.TestTools;

namespace LogBroker.Peers.Tests;

/// <summary>Runs a node in a child process, so that a test can kill it.</summary>
internal static class ChildNode
{
    /// <summary>Starts node 2 of the given nodes, and waits until it accepts peers.</summary>
    public static async Task<ProgramRun> StartAsync(ClusterNode[] nodes)
    {
        var start = new ProcessStartInfo("dotnet", [typeof(ChildNode).Assembly.Location, "child"]);
        foreach (var node in nodes)
        {
            start.ArgumentList.Add($"{node.Node}@{node.PeerAddress}");
        }

        var child = ProgramRun.Start(start, keepsInputOpen: true);
        Assert.Equal("ready", await child.WaitForOutputAsync(_ => true, TimeSpan.FromSeconds(60)));
        return child;
    }

    /// <summary>The child's entry point. Runs node 2 until its standard input ends.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        ClusterNode[] nodes =
        [
            .. args.Select(a => a.Split('@', 2))
                .Select(p => new ClusterNode(new NodeId(int.Parse(p[0], CultureInfo.InvariantCulture)), p[1])),
        ];
        await using var node = await TestNode.StartAsync(nodes, 2);
        Console.WriteLine("ready");
        await Console.In.ReadToEndAsync();
        return 0;
    }
}
