using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>Faults that a node may find when it restarts: a lost file, a file that it cannot read for a while, or a wrong clock.</summary>
internal sealed class Accidents(SimCluster cluster, Swarm swarm, Action<string, SimNode, Action<SimNode>> count)
{
    private readonly SimRandom _random = new(cluster.Seed ^ 0xF11E_0000_F11E_0000);

    public static Func<string, string, DiskException?> ReadErrorOf(string file) => (operation, path) =>
        operation == "pread" && path == file ? new DiskReadException(operation, path, 5, "input/output error") : null;

    public void BeforeStart(SimNode node, bool isVictim)
    {
        if (isVictim && _random.Chance(swarm.LostFiles) && node.LastLoss == LossMode.KeepAll && PickFile(node, "/data/topics/") is { } lost)
        {
            count("lost file", node, n => n.LoseFile(lost));
            node.IsDamaged = true;
            cluster.Checks.Exempt(node.Id);
        }

        if (!cluster.IsStandalone && _random.Chance(swarm.ReadErrors) && PickFile(node, "/data/") is { } unreadable)
        {
            count("read error", node, n => FailReads(n, unreadable));
        }

        if (isVictim && _random.Chance(swarm.WrongClocks))
        {
            count("wrong clock", node, n => n.WallOffsetTicks = _random.Pick([-30, 30]) * TimeSpan.TicksPerDay);
        }

        if (swarm.AllClocksMayBeAhead && cluster.Nodes.All(HasRun) && _random.Chance(0.7))
        {
            count("clock ahead", node, n => n.WallOffsetTicks = 30 * TimeSpan.TicksPerDay);
        }
    }

    private static bool HasRun(SimNode node) => node.Disk.PeekFile("/data/" + DeletionClockFile.Name) is not null;

    /// <summary>Picks a random file, usually a segment.</summary>
    private string? PickFile(SimNode node, string directory)
    {
        string ending = _random.Chance(0.7) ? ".log" : "";
        string[] files =
        [
            .. node.Disk.AllFiles.Where(
                file => file.StartsWith(directory, StringComparison.Ordinal) && file.EndsWith(ending, StringComparison.Ordinal)),
        ];
        return files.Length > 0 ? _random.Pick(files) : null;
    }

    private void FailReads(SimNode node, string file)
    {
        Func<string, string, DiskException?> fault = ReadErrorOf(file);
        node.Disk.Fault = fault;
        cluster.Scheduler.After(SimScheduler.Ms(_random.Between(1, 2_000)), () =>
        {
            if (node.Disk.Fault == fault)
            {
                node.Disk.Fault = null;
            }
        });
    }
}
