using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.AccidentScript;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Nodes are restored from copies that lack a schema whose id a producer has cached. The next schema got that id, so the producer's records
/// were decoded with it (G1 in docs/internals/registry.md).
/// </summary>
public sealed class RestoredSchemaTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void G1_NoIdIsGivenTwiceThoughOneCopyIsRestoredTwice(int count)
    {
        int[] nodes = [.. Enumerable.Range(1, count)];
        using AccidentScript s = Start(count, nodes);
        List<int> ids = [Register(s, "orders")];
        Dictionary<SimNode, SimDiskCopy> backups = Copy(s);
        ids.Add(Register(s, "payments"));
        Assert.Equal([1, 2], ids);

        for (int restore = 0; restore < 2; restore++)
        {
            Restore(s, backups);
            ids.AddRange(Enumerable.Range(0, 5).Select(i => Register(s, $"refunds-{restore}-{i}")));
            s.Script.Run(1_000);
        }

        Assert.Distinct(ids);
        Assert.Equal(1, Register(s, "orders"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void G1_CrashesNeitherForgetNorRepeatTheSkip(int count)
    {
        int[] nodes = [.. Enumerable.Range(1, count)];
        using AccidentScript s = Start(count, nodes);
        Restore(s, Copy(s));
        s.Script.Run(5_000);
        s.Restart(nodes, _ => { });
        int first = Register(s, "first");
        Assert.InRange(first, 1_000_001, 11_000_000);
        foreach (int node in nodes)
        {
            s.Restart([node], _ => { });
            s.Script.Run(5_000);
            Assert.Equal(first + node, Register(s, $"after-{node}"));
        }
    }

    /// <summary>A controller that joins later does not know of the restore.</summary>
    [Fact]
    public void G1_AClusterSkipsBeforeAnyRegistration()
    {
        using AccidentScript s = Start(3, [1, 2, 3]);
        Restore(s, Copy(s));
        s.Script.RunUntil(() => s.Cluster.Nodes.All(
            node => node.Broker?.Cluster.MetadataIfBootstrapped?.State.Schemas.HighestGivenId >= 1_000_000));
    }

    /// <summary>Records with the id of a lost schema stay unreadable until it is back (confluentinc/schema-registry#1975).</summary>
    [Fact]
    public void G1_ALostSchemaCanBeImportedWithItsId()
    {
        using AccidentScript s = Start(1, [1]);
        Dictionary<SimNode, SimDiskCopy> backups = Copy(s);
        int lost = Register(s, "payments");
        Restore(s, backups);
        Assert.NotEqual(lost, Register(s, "refunds"));
        Assert.Equal(lost, Change(s, new() { Subject = "payments", Import = new() { Schema = SchemaOf("payments"), Id = lost } }));
    }

    [Fact]
    public void G1_ASnapshotKeepsTheSkipAndTheRestoreOfAnArchiveDropsItsEpoch()
    {
        var skip = new RegistryChange { Retired = new() { Bounds = { 5_000_000, 5_000_000 }, SkippedInEpoch = 10_002 } };
        SchemaCatalog catalog = SchemaCatalog.FromSnapshot(SchemaCatalog.Empty.With(skip, offset: 7).ToSnapshot());
        Assert.Equal((5_000_001, new Epoch(10_002)), (catalog.NextId(), catalog.SkippedInEpoch));
        Assert.Equal(Epoch.None, catalog.AfterRecovery(highestKnown: 5_000_000).SkippedInEpoch);
    }

    [Theory]
    [InlineData(0, 123_456_700, 1_234_567)]
    [InlineData(1_234_567, 123_456_700, 11_234_567)]
    [InlineData(int.MaxValue - 5, 0, int.MaxValue)]
    public void G1_TheSkipFollowsTheClock(int highestId, long nowMs, int expected) =>
        Assert.Equal(expected, SchemaIdSkip.LastSkipped(highestId, nowMs));

    private static Dictionary<SimNode, SimDiskCopy> Copy(AccidentScript s)
    {
        s.Script.Run(1_000);
        return s.Cluster.Nodes.ToDictionary(node => node, node => node.Copy());
    }

    private static void Restore(AccidentScript s, Dictionary<SimNode, SimDiskCopy> backups) =>
        s.Restart([.. backups.Keys.Select(node => node.Id.Value)], node =>
        {
            node.Restore(backups[node]);
            node.Disk.Open("/data/restored.signal", DiskAccess.CreateNew).Dispose();
        });

    private static SchemaBody SchemaOf(string subject)
    {
        var key = ByteString.CopyFromUtf8(subject.PadRight(16));
        return new SchemaBody { Format = (int)SchemaFormat.Avro, Text = subject, Guid = key, Key = key, NormalizedKey = key };
    }

    private static int Register(AccidentScript s, string subject) => Change(s, new()
    {
        Subject = subject,
        Register = new() { Schema = SchemaOf(subject), CheckedCompatibility = (int)SchemaCompatibility.Backward },
    });

    private static int Change(AccidentScript s, RegistryCommand command) =>
        s.Script.Request<RegistryOutcome>(b => new(b.Schemas.Change(command, default))).Id;
}
