using System.Collections;
using System.Globalization;
using System.Reflection;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.TestKit;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;
using static LogBroker.Metadata.MetadataRecord;

namespace LogBroker.Cluster.Tests;

/// <summary>The contents of a metadata snapshot, and how it is read. Rules: docs/internals/replication.md.</summary>
public sealed class MetadataSnapshotTests
{
    private const int Records = 400;

    private static readonly TopicId Orders = new(new Guid("0a0a0a0a-0000-4000-8000-000000000001"));
    private static readonly MetadataRecord Created = new TopicCreated(Orders, "orders", 1, 1, new Dictionary<string, string>(), "");

    /// <summary>Compares all fields by reflection, so that state which the snapshot lacks fails here.</summary>
    [Fact]
    [Trait(TestTraits.Category, TestTraits.Sampled)]
    public void ASnapshotAndTheRecordsAfterItEqualAFullReplay()
    {
        HashSet<Type> drawn = [typeof(SnapshotPart)];
        for (ulong seed = 1; seed <= (ulong)TestEffort.Sample(20); seed++)
        {
            var random = new RandomMetadata(seed);
            MetadataState replayed = NewState();
            MetadataState loaded = NewState();
            for (int offset = 0; offset < Records; offset++)
            {
                MetadataRecord record = Read(random.Next(replayed, offset).Write()).Value;
                drawn.Add(record.GetType());
                replayed.Apply(record, offset, 1_000 + offset);
                loaded.Apply(record, offset, 1_000 + offset);
                if (offset % 40 == 39)
                {
                    Assert.Equal(Describe(replayed), Describe(loaded));
                    Assert.Equal(replayed.WriteSnapshot(), loaded.WriteSnapshot());
                    loaded = Reloaded(loaded);
                    Assert.Equal(Describe(replayed), Describe(loaded));
                }
            }
        }

        Assert.Empty(typeof(MetadataRecord).GetNestedTypes().Except(drawn));
    }

    /// <summary>With LOGBROKER_RECORD_SNAPSHOT=1 it writes the file instead; do that only for a new file.</summary>
    [Fact]
    public void TheStoredFormatOfASnapshotIsUnchanged()
    {
        string file = Path.Combine(RepositoryRoot.Path, "tests", "golden", "metadata-snapshot.hex");
        if (Environment.GetEnvironmentVariable("LOGBROKER_RECORD_SNAPSHOT") == "1")
        {
            byte[] written = new SnapshotPart(new Offset(Records), 0, 1, ByteString.CopyFrom(RandomState(3).WriteSnapshot())).Write();
            File.WriteAllLines(file, written.Chunk(64).Select(line => Convert.ToHexStringLower(line)));
        }

        byte[] stored = Convert.FromHexString(string.Concat(File.ReadLines(file)));
        var part = (SnapshotPart)Read(stored).Value;
        MetadataState state = NewState().LoadSnapshot(part.Bytes.Span, ClusterFeature.All).Value;
        Assert.Equal(stored, new SnapshotPart(new Offset(Records), 0, 1, ByteString.CopyFrom(state.WriteSnapshot())).Write());
        Assert.Equal([1, 24, 0, 0, 0, 0, 0, 0, 1, 2], new DeletionsForgotten(258).Write());
    }

    [Fact]
    public void R52_AfterAGapNothingIsAppliedUntilASnapshotIsWhole()
    {
        var replay = new MetadataReplay(NewState(), ClusterFeature.All);
        Feed(replay, 0, Created);
        MetadataState later = RandomState(1);
        Feed(replay, 8, new TopicDeleted(Orders));
        Feed(replay, 9, PartsOf(later, start: 9)[..^1]);
        Assert.Equal(new Offset(1), replay.Applied);
        Assert.NotNull(replay.State.Topic(Orders));

        Feed(replay, 11, PartsOf(later, start: 9)[^1]);
        Assert.Equal(new Offset(12), replay.Applied);
        Assert.Equal(Describe(later), Describe(replay.State));
    }

    [Fact]
    public void ThePreviousCredentialIsKnownFromRecordsAndSnapshotsUntilItsUserIsDeleted()
    {
        ScramMechanism scram = ScramMechanism.All[0];
        ScramCredential[] credentials = [.. "abc".Select(password => scram.CredentialOf($"{password}"))];
        MetadataRecord Set(ScramCredential? credential) => new AccessChanged([new AccessChange.OfUser("shop", scram, credential)]);
        var replay = new MetadataReplay(NewState(), ClusterFeature.All);
        Feed(replay, 0, Set(credentials[0]), Set(credentials[1]), Set(credentials[1]));
        Assert.True(credentials[0].IsSameAs(replay.PreviousCredentials.Find("shop", scram)));

        MetadataState later = NewState();
        later.Apply(Set(credentials[2]), 8, 1_000);
        Feed(replay, 9, PartsOf(later, start: 9));
        Assert.True(credentials[1].IsSameAs(replay.PreviousCredentials.Find("shop", scram)));

        Feed(replay, 12, Set(null));
        Assert.Null(replay.PreviousCredentials.Find("shop", scram));
    }

    [Fact]
    public void R51_SnapshotPartsFromADeposedControllerAreIgnored()
    {
        MetadataRecord[] parts = PartsOf(RandomState(1), start: 5);
        MetadataRecord[][] logs =
        [
            [parts[0], parts[1], Created, parts[2]], // elected again, after another controller's record
            [Created, .. parts], // deposed after it took the state
            [parts[0], .. PartsOf(RandomState(2), start: 6)[..^1]],
            [Created, parts[1], parts[2]],
        ];
        foreach (MetadataRecord[] log in logs)
        {
            var replay = new MetadataReplay(NewState(), ClusterFeature.All);
            Feed(replay, 5, log);
            Assert.Null(replay.Snapshot);
            Assert.Equal(Offset.Zero, replay.Applied);
        }
    }

    [Fact]
    public void ASnapshotWithAFeatureThatThisVersionLacksIsRefused()
    {
        MetadataState state = NewState();
        state.Apply(new FeatureUsed(NextVersion.Feature), 0, 0);
        BrokerError? error = NewState().LoadSnapshot(state.WriteSnapshot(), ClusterFeature.All).Error;
        Assert.Contains($"the feature {NextVersion.Feature}", error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void ASnapshotHasNeitherTheOwnDefaultsNorTheDirectoryIdOfASingleNode()
    {
        MetadataState before = NewState();
        before.Apply(Created, 0, 0);
        BootstrapVoter[] renewed = [new(new NodeId(1), new DirectoryId(Orders.Value))];
        var after = new MetadataState(
            NodeDefaults.Of(new DefaultValues { Topic = new TopicConfig { Cleanup = TopicCleanup.Compact } }),
            MetadataPartition.TopicWith(Limits.SegmentBytesMin, renewed));
        TopicInfo loaded = after.LoadSnapshot(before.WriteSnapshot(), ClusterFeature.All).Value.Topic(Orders)!;
        after.Apply(Created, 0, 0);
        Assert.Equal(Describe(after.Topic(Orders)), Describe(loaded));
    }

    [Fact]
    public void G1_ForgottenSchemasLeaveOnlyTheirIds()
    {
        MetadataState state = NewState();
        long offset = 0;
        int SizeAfter(int schemas)
        {
            for (int i = 0; i < schemas; i++)
            {
                Change(new() { Import = new() { Schema = RandomMetadata.Schema((int)offset), Id = state.Schemas.NextId() } });
                Change(new() { Delete = new() });
                Change(new() { Delete = new() { Permanent = true } });
            }

            state.Apply(new DeletionsForgotten(offset), offset++, 0);
            return Describe(state).Count;
        }

        Assert.Equal(SizeAfter(10), SizeAfter(200));
        state = Reloaded(state);
        Assert.Equal(211, state.Schemas.NextId());
        foreach (int id in (int[])[1, 100, 210])
        {
            var import = new RegistryCommand { Subject = "s", Import = new() { Schema = RandomMetadata.Schema(-1), Id = id } };
            Assert.Contains("cannot be given again", SchemaRules.Plan(state.Schemas, import).Error?.Message, StringComparison.Ordinal);
        }

        void Change(RegistryCommand command)
        {
            command.Subject = "s";
            state.Apply(new RegistryChanged(SchemaRules.Plan(state.Schemas, command).Value.Change!), offset++, 0);
        }
    }

    [Fact]
    public void A19_TheChangesOfARestoreRebuildTheSubjectsAndKeepAllIdsTaken()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            SchemaCatalog source = RandomState(seed).Schemas;
            SchemaCatalog copy = source.ToChanges().Aggregate(SchemaCatalog.Empty, (catalog, change) => catalog.With(change, 0));
            Assert.Equal(Describe(Served(source)), Describe(Served(copy)));
            Assert.Equal(Taken(source), Taken(copy));
        }

        static object[] Served(SchemaCatalog catalog) =>
        [
            .. catalog.Subjects.Prepend(catalog.Subject("")).Select(subject => subject with { Revision = 0 }),
            .. catalog.Subjects.SelectMany(subject => subject.Versions).Select(version => catalog.Resolve(catalog.SchemaOf(version))),
        ];

        static int[] Taken(SchemaCatalog catalog) =>
            [.. Enumerable.Range(1, 100).Where(id => catalog.OwnerOf(id) is not null || catalog.Retired.Contains(id))];
    }

    private static MetadataState NewState() => new(
        NodeDefaults.Of(new DefaultValues()),
        MetadataPartition.TopicWith(
            Limits.SegmentBytesMin, [.. Enumerable.Range(1, 3).Select(id => new BootstrapVoter(new(id), default))]));

    private static MetadataState RandomState(ulong seed)
    {
        var random = new RandomMetadata(seed);
        MetadataState state = NewState();
        for (int offset = 0; offset < Records; offset++)
        {
            state.Apply(random.Next(state, offset), offset, 1_000 + offset);
        }

        return state;
    }

    private static MetadataState Reloaded(MetadataState state) =>
        NewState().LoadSnapshot(state.WriteSnapshot(), ClusterFeature.All).Value;

    /// <summary>A snapshot in three parts.</summary>
    private static MetadataRecord[] PartsOf(MetadataState state, long start)
    {
        byte[] bytes = state.WriteSnapshot();
        return [.. bytes.Chunk((bytes.Length / 3) + 1).Select((part, i) => new SnapshotPart(new(start), i, 3, ByteString.CopyFrom(part)))];
    }

    private static void Feed(MetadataReplay replay, long first, params MetadataRecord[] records)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesDefault);
        Assert.All(records, record => Assert.True(builder.TryAppend(1_000, OptionalBytes.Null, record.Write())));
        byte[] batch = builder.Finish().ToArray();
        System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(batch, first);
        Assert.Null(replay.Apply(batch, new Offset(first)));
    }

    /// <summary>One line for each value that an object reaches, with its path. Sets and dictionaries are sorted.</summary>
    private static List<string> Describe(object? value, string path = "")
    {
        _ = (value as MetadataState)?.Catalog; // a cache
        if (value is null or string or IFormattable or bool or IMessage or Delegate)
        {
            return [string.Create(CultureInfo.InvariantCulture, $"{path} = {value}")];
        }

        if (value is byte[] or ByteString)
        {
            return [$"{path} = {Convert.ToHexString([.. (IEnumerable<byte>)value])}"];
        }

        Type type = value.GetType();
        if (value is IEnumerable items)
        {
            IEnumerable<List<string>> described = items.Cast<object>().Select(item => Describe(item, $"{path}[]"));
            bool isUnordered = value is IDictionary || type.GetInterfaces().Any(i => i.Name == typeof(ISet<>).Name);
            return [.. (isUnordered ? described.OrderBy(string.Concat, StringComparer.Ordinal) : described).SelectMany(lines => lines)];
        }

        return
        [
            .. type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
                .SelectMany(field => Describe(field.GetValue(value), $"{path}.{field.Name.Replace("k__BackingField", "")}")),
        ];
    }
}
