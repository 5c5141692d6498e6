using LogBroker.TestKit;

namespace LogBroker.Simulator.Tests;

public enum Harm
{
    Missing,
    Empty,
    CutShort,
    FlippedBit,
    Older,
    Unreadable,
}

/// <summary>One cell of the table of damages: a kind of file, what happens to it, and whether the state store is lost too.</summary>
/// <param name="File">A path below the data directory, "state", or a topic with "first", "middle", "last" or the ending of a name.</param>
/// <param name="Harm">What happens to it.</param>
/// <param name="LosesState">True if the state store is lost too.</param>
internal sealed record FileDamage(string File, Harm Harm, bool LosesState)
{
    private const string State = "state";

    private static readonly string[] Files =
    [
        "orders first", "orders middle", "orders last", "orders .index", "orders .timeindex", "orders log-start",
        "table first", "table middle", "table last",
        "__cluster_metadata last", "__cluster_metadata log-start", "__consumer_offsets last", "__transaction_state last",
        QueueScript.States.Topic + " last", "meta.json", "nodes.json", "LOCK", "journal/0000.journal", "journal/0001.journal",
    ];

    /// <summary>The simulated state store has no files. <c>DamagedStateTests</c> damages those of RocksDB.</summary>
    public static IEnumerable<FileDamage> Of(Harm harm) => Files
        .SelectMany(file => new FileDamage[] { new(file, harm, LosesState: false), new(file, harm, LosesState: true) })
        .Concat(harm is Harm.Missing or Harm.Older ? [new FileDamage(State, harm, LosesState: harm == Harm.Missing)] : []);

    /// <summary>Damages a node that is down.</summary>
    public void Apply(SimNode node, SimDiskCopy older)
    {
        if (File == State)
        {
            node.Store.Restore(older.Store);
        }
        else if (File != "nodes.json" || node.Disk.FileExists(PathOn(node))) // a single-node cluster has none
        {
            Apply(node, PathOn(node), older);
        }

        if (LosesState)
        {
            node.Wipe(disk: false, store: true);
        }
    }

    /// <summary>The length without the trailing zeros of an active segment or a journal file.</summary>
    private static int WrittenBytesOf(SimDisk disk, string path) => Head(disk, path).AsSpan().LastIndexOfAnyExcept((byte)0) + 1;

    private static byte[] Head(SimDisk disk, string path)
    {
        var bytes = new byte[128 * 1024];
        return bytes[..Math.Max(0, disk.Peek(path, 0, bytes))];
    }

    private static void Overwrite(SimDisk disk, string path, byte[] bytes)
    {
        using Storage.IDiskFile file = disk.Open(path, Storage.DiskAccess.ReadWrite);
        file.Write(0, bytes);
    }

    private void Apply(SimNode node, string path, SimDiskCopy older)
    {
        SimDisk disk = node.Disk;
        Assert.True(disk.FileExists(path), path);
        int middle = WrittenBytesOf(disk, path) / 2;
        switch (Harm)
        {
            case Harm.Missing:
                disk.DeleteFile(path);
                break;
            case Harm.Empty or Harm.CutShort:
                disk.CorruptLength(path, Harm == Harm.Empty ? 0 : middle);
                break;
            case Harm.FlippedBit:
                byte[] bytes = [.. Head(disk, path).DefaultIfEmpty()];
                bytes[middle] ^= 4;
                Overwrite(disk, path, bytes);
                break;
            case Harm.Older:
                var backup = new SimDisk(new SimMachine());
                backup.Restore(older.Disk, keepsBirths: true);
                byte[] version = backup.FileExists(path) ? Head(backup, path) : FirstBatchOf(Head(disk, path), path);
                disk.CorruptLength(path, 0);
                Overwrite(disk, path, version);
                break;
            default:
                disk.Fault = Accidents.ReadErrorOf(path);
                break;
        }
    }

    /// <summary>An older version of a file that is newer than the backup: a segment with its first entry, or else an empty file.</summary>
    private static byte[] FirstBatchOf(byte[] bytes, string path) =>
        Path.GetExtension(path) == ".log" ? bytes[..new Protocol.RecordBatch(bytes).TotalBytes] : [];

    private string PathOn(SimNode node) => File.Split(' ') switch
    {
        [var topic, "first"] => SimFiles.SegmentsOf(node, topic)[0],
        [var topic, "middle"] => SimFiles.SegmentsOf(node, topic)[1..^1][0],
        [var topic, "last"] => SimFiles.SegmentsOf(node, topic)[^1],
        [var topic, var ending] => SimFiles.Of(node, topic).First(file => file.EndsWith(ending, StringComparison.Ordinal)),
        _ => "/data/" + File,
    };
}
