using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Storage;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.ArchiveScript;

namespace LogBroker.Simulator.Tests;

/// <summary>Failures that were reported for other systems, and failures of the object store. Rules: docs/internals/archive.md.</summary>
public sealed class ArchiveScenarioTests
{
    private static bool IsUpload(string operation, string key) => operation == "put" && key.Contains("/log-", StringComparison.Ordinal);

    /// <summary>KAFKA-16511, KAFKA-16890: after uploads of two leaders overlapped, retention stopped, or computed a wrong start.</summary>
    [Fact]
    public void A4_OverlappingUploadsOfTwoLeadersAreReadOnceAndRetentionEmptiesThePrefix()
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(5);
        s.Store.Holds = IsUpload;
        s.Write(T, 4);
        s.Until(() => s.Store.Held > 0);
        SimNode old = s.Leader(T).Node;
        old.Pause();
        s.Store.Holds = null;
        s.Write(T, 30);
        s.Until(() => s.Status(T).ArchivedEndOffset == 39);
        old.Resume();
        s.Store.Release();
        s.UntilOnlyArchived(T);
        Assert.Equal(Range(0, 39), s.Offsets(T));
        s.Until(() => s.ArchivedKeys().Length == s.Status(T).Objects);

        Assert.True(s.Alter("retention.ms=1 local.retention.ms=1").IsOk);
        s.Until(() => s.ArchivedKeys().Length == 0);
        Assert.Equal(new Offset(39), s.Find(LogQueryKind.AfterStart).Value.Offset);
        s.Until(() => s.ArchivedKeys("").Length == 1);
    }

    /// <summary>KAFKA-17062: failed uploads counted for retention.bytes, and good data was deleted.</summary>
    [Fact]
    public void A14_AHundredFailedUploadsLeaveTheStartWhereItIs()
    {
        using ArchiveScript s = new ArchiveScript(nodes: 1).WithArchivedRecords(10, "retention.bytes=30000");
        int failed = 0;
        s.Store.Refuses = (operation, key) => IsUpload(operation, key) && ++failed > 0;
        s.Write(T, 10);
        while (failed < 100)
        {
            s.Script.Run(10_000);
        }

        Assert.Contains("failed", s.Status(T).Problem);
        Assert.InRange(s.Status(T).UnarchivedAgeMs, 60_000, long.MaxValue);
        s.Store.Refuses = null;
        s.UntilOnlyArchived(T);
        Assert.Equal(Range(0, 20), s.Offsets(T));
        Assert.Equal(("", 0), (s.Status(T).Problem, s.Status(T).UnarchivedAgeMs));
    }

    /// <summary>KAFKA-15351, KAFKA-15352: a new leader showed a start that the old one had deleted.</summary>
    [Theory]
    [InlineData("put")]
    [InlineData("delete")]
    [InlineData("none")]
    public void A14_ALeaderThatDiesAtAnyStepOfADeletionLeavesAStartFromWhichAllCanBeRead(string heldOperation)
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(40);
        s.Store.Holds = (operation, key) => operation == heldOperation && key.Contains("/log-", StringComparison.Ordinal);
        Task<Result<Offset>> deleted = s.Begin(s.Leader(T).Node, b => b.DeleteRecords(T, new Offset(25), false, default).AsTask());
        s.Until(() => s.Store.Held > 0 || deleted.IsCompleted);
        s.Store.Holds = null;
        s.CrashLeader(T);

        long start = s.Find(LogQueryKind.AfterStart).Value.Offset.Value;
        Assert.Equal(heldOperation == "put" ? 0 : 25, start);
        Assert.Equal(Range(start, (int)(40 - start)), s.Offsets(T, start));
        s.Store.Release();
        s.Until(() => s.Status(T).StartOffset == 25 && s.ArchivedKeys().Length == s.Status(T).Objects);
        Assert.Equal(ErrorCode.OffsetOutOfRange, s.Fetch(T, 24).Error?.Code);
        Assert.Empty(s.Verify().Faults);
    }

    /// <summary>redpanda#8959: a crash between a segment's upload and the manifest left an idle partition short.</summary>
    [Fact]
    public void A1_AnUploadCountsAlthoughItsLeaderDiesBeforeTheResponse()
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(5);
        int objects = s.ArchivedKeys().Length;
        s.Write(T, 3);
        s.Script.RunUntil(() => s.ArchivedKeys().Length > objects);
        s.CrashLeader(T);
        s.UntilOnlyArchived(T);
        Assert.Equal(Range(0, 8), s.Offsets(T));
    }

    /// <summary>redpanda#24871, #26052: after uploads were switched off and on, the gap in between stopped them.</summary>
    [Fact]
    public void A16_UploadsResumeAfterTheyWereOffAndRecordsWereDeletedPastTheArchive()
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(10);
        Assert.Contains("remote.log.delete.on.disable", s.Alter("remote.storage.enable=false").Error!.Message);
        Assert.True(s.Alter("remote.log.copy.disable=true").IsOk);
        s.Write(T, 10);
        s.Script.Run(5_000);
        Assert.Equal((10, 10), (s.Status(T).ArchivedEndOffset, s.Status(T).LocalStartOffset));
        Assert.Equal(new Offset(15), s.Call(T, b => b.DeleteRecords(T, new Offset(15), false, default)).Value);
        Assert.True(s.Alter("remote.log.copy.disable=false").IsOk);
        s.UntilOnlyArchived(T);
        Assert.Equal(Range(15, 5), s.Offsets(T, 15));

        Assert.True(s.Alter("remote.storage.enable=false remote.log.delete.on.disable=true").IsOk);
        s.Until(() => s.ArchivedKeys("").Length == 0);
        s.Write(T, 5);
        Assert.Equal(new Offset(20), s.Find(LogQueryKind.AfterStart).Value.Offset);
        Assert.True(s.Alter("remote.storage.enable=true").IsOk);
        s.UntilOnlyArchived(T);
        Assert.Equal(Range(20, 5), s.Offsets(T, 20));
        Assert.Equal(ErrorCode.OffsetOutOfRange, s.Fetch(T, 19).Error?.Code);
    }

    /// <summary>Aiven-Open/tiered-storage-for-apache-kafka#404, #483: fetch.max.wait.ms cancelled each download.</summary>
    [Fact]
    public void A10_AConsumerProgressesWhenTheStoreIsSlowerThanItsFetchWait()
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(30);
        s.Store.Faults = new SimStoreFaults { DelayMsMin = 2_000 };
        long bytes = s.Store.BytesRead;
        Assert.Equal(Range(0, 30), s.Offsets(T));
        Assert.InRange(s.Store.BytesRead - bytes, 30_000, 2.1 * s.Status(T).ArchivedBytes); // a small object is read whole for its trailer
    }

    /// <summary>KAFKA-15859: lookups by time waited for the store in the threads that serve requests.</summary>
    [Fact]
    public void A17_WhileTheStoreHangsProducersAndLocalReadersDoNotWait()
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(20);
        s.Store.Holds = (_, _) => true;
        Task<Result<FoundOffset>> found = s.Begin(s.Leader(T).Node, b => b.FindOffset(T, new(LogQueryKind.Timestamp, 7), default).AsTask());
        long began = s.Cluster.Scheduler.NowTicks;
        s.Write(T, 10);
        Assert.Equal(Range(20, 10), s.Offsets(T, 20));
        Assert.Equal(new Offset(30), s.Find(LogQueryKind.BeforeEnd).Value.Offset);
        Assert.InRange(s.Cluster.Scheduler.NowTicks - began, 0, SimScheduler.Ms(500)); // virtual time

        Assert.Equal(ErrorCode.OffsetNotAvailable, s.Await(found).Error?.Code);
        Assert.Equal(ErrorCode.OffsetNotAvailable, s.Fetch(T, 0).Error?.Code);
        s.Store.Release();
        Assert.Equal((new Offset(7), 7), s.Find(LogQueryKind.Timestamp, 7).Value is var hit ? (hit.Offset, hit.TimestampMs) : default);
        Assert.Equal(new Offset(29), s.Find(LogQueryKind.LargestTimestamp).Value.Offset);
    }

    /// <summary>apache/pulsar#9962: deleted topics stayed in the bucket.</summary>
    [Fact]
    public void A15_ATopicThatIsDeletedDuringAnOutageLeavesTheStoreAfterARestartOfAllNodes()
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(20);
        string[] old = s.ArchivedKeys();
        s.Store.Refuses = (_, _) => true;
        s.Script.Request(b => b.DeleteTopic(T.Topic, null, false, default));
        foreach (SimNode node in s.Cluster.InService)
        {
            node.Kill(LossMode.LoseUnsynced);
            node.Start();
        }

        s.Store.Refuses = null;
        s.WithArchivedRecords(3);
        s.Until(() => !old.Any(s.Store.Objects.ContainsKey));
        Assert.Equal(Range(0, 3), s.Offsets(T));

        string unknown = old[0].Split('/')[0] + "/notes.txt";
        s.Store.Objects[unknown] = [1];
        Assert.Equal([unknown], s.Await(s.Begin(s.Leader(T).Node, b => b.Archive.ListUnknownObjects(default))).Value.Keys);
    }

    [Fact]
    public void A7_ANodeOnAStaleDirectoryAddsOnlyItsNoteToTheStore()
    {
        using ArchiveScript friday = new ArchiveScript(nodes: 1).WithArchivedRecords(10);
        SimDiskCopy monday = friday.Script.Node(1).Copy();
        friday.Write(T, 20);
        friday.Script.Create("later");
        friday.UntilOnlyArchived(T);
        friday.UntilUploaded();
        string[] keys = [.. friday.Store.Objects.Keys];

        using var s = new ArchiveScript(nodes: 1, friday.Store.Objects);
        s.Script.Node(1).Kill(LossMode.KeepAll);
        s.Script.Node(1).Restore(monday, isSnapshot: true);
        s.Script.Node(1).Start();
        s.Until(() => s.Status(T).Problem.Contains("they reach offset 30, but the log ends at 10", StringComparison.Ordinal));
        s.Write(T, 40);
        s.Until(() => s.Status(T).Problem.Contains("is not the log's at offset 29", StringComparison.Ordinal));
        Assert.Equal(keys, s.Store.Objects.Keys.Where(key => !key.EndsWith(ArchiveKeys.OtherHistoryName, StringComparison.Ordinal)));
        Assert.Equal(Range(0, 50), s.Offsets(T));
    }

    [Fact]
    public void A11_AnObjectThatALifecycleRuleHasRemovedIsReportedAndNeverSkipped()
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(40);
        string key = s.ArchivedKeys()[1];
        ObjectName name = ObjectName.Parse(key.Split('/')[^1])!.Value;
        Assert.True(s.Store.Objects.Remove(key, out byte[]? content));
        s.Script.Run(1_000);

        BrokerError error = s.Fetch(T, name.First.Value).Error!;
        Assert.Equal(ErrorCode.PartitionQuarantined, error.Code);
        Assert.Contains($"offsets {name.First} to {name.Next - 1}", error.Message);
        Assert.Equal(ErrorCode.PartitionQuarantined, s.Find(LogQueryKind.Timestamp, name.First.Value).Error?.Code);
        Assert.Contains($"offsets {name.First} to", s.Status(T).Problem);
        ArchiveFault hole = Assert.Single(s.Verify(readsRecords: false).Faults);
        Assert.Equal((name.First.Value, name.Next.Value, ""), (hole.FromOffset, hole.UntilOffset, hole.Key));

        // New records are still archived, and the object counts as soon as it is back.
        s.Write(T, 5);
        s.UntilOnlyArchived(T);
        s.Store.Objects[key] = content;
        s.Script.Run(1_000);
        Assert.Equal(Range(0, 45), s.Offsets(T));
    }

    [Fact]
    public void A11_AFlippedByteAnywhereInAnObjectIsReportedAndNeverServed()
    {
        using ArchiveScript s = new ArchiveScript(nodes: 1).WithArchivedRecords(6);
        string key = Assert.Single(s.ArchivedKeys());
        byte[] content = s.Store.Objects[key];
        foreach (int at in Enumerable.Range(0, content.Length).Where(i => i < 70 || i % 499 == 0 || i > content.Length - 120))
        {
            content[at] ^= 1;
            Assert.Equal(key, Assert.Single(s.Verify().Faults).Key);
            content[at] ^= 1;
        }

        content[3_000] ^= 1;
        Assert.Empty(s.Verify(readsRecords: false).Faults);
        Assert.Equal(2 * new RecordBatch(content).TotalBytes, s.Fetch(T, 0).Bytes.Length);
        Assert.Contains($"offsets 2 to 3 cannot be read from the archive: in {key}", s.Fetch(T, 2).Error!.Message);
        Assert.Equal(Range(4, 2), s.Offsets(T, 4));
    }

    [Fact]
    public void A8_AnUnmountedDirectoryGetsNoRecordsAndNoReaderSkipsAny()
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(10);
        s.Store.IsUnmounted = true;
        s.Write(T, 10);
        s.CrashLeader(T);
        s.Script.Run(5_000);
        Assert.Equal(10, s.Status(T).LocalStartOffset);
        Assert.Contains("mount it", s.Status(T).Problem);
        Assert.Equal(ErrorCode.OffsetNotAvailable, s.Fetch(T, 0).Error?.Code);
        Assert.Equal(ErrorCode.OffsetNotAvailable, s.Find(LogQueryKind.AfterStart).Error?.Code);
        s.Store.IsUnmounted = false;
        s.UntilOnlyArchived(T);
        Assert.Equal(Range(0, 20), s.Offsets(T));
    }

    [Fact]
    public void A8_AnUploadIntoAMountPointIsRepeatedThoughTheDirectoryIsBackAtOnce()
    {
        using ArchiveScript s = new ArchiveScript(nodes: 1).WithArchivedRecords(1);
        int unmounts = 0;
        s.Store.Refuses = (operation, key) =>
        {
            s.Store.IsUnmounted |= operation == "put" && key.Contains("/log-", StringComparison.Ordinal) && unmounts++ == 0;
            return false;
        };
        s.Store.Changed = (_, _) => s.Store.IsUnmounted = false;
        s.Write(T, 1);
        s.UntilOnlyArchived(T);
        Assert.Equal(Range(0, 2), s.Offsets(T));
        Assert.Equal(2, unmounts);
    }

    [Fact]
    public void A8_AnUnmountedDirectoryWithOnlyBackupsIsReportedAfterARestart()
    {
        using var s = new ArchiveScript(nodes: 1);
        s.Script.Create("plain");
        s.UntilUploaded();
        s.Store.IsUnmounted = true;
        s.CrashLeader(ClusterLog);
        s.Until(() => s.Status(ClusterLog).Problem.Contains("mount it", StringComparison.Ordinal));
    }

    [Fact]
    public void A2_NoDefaultOfTheNodesCompactsAnArchivedTopicOrKeepsItInMemory()
    {
        using ArchiveScript s = new ArchiveScript(nodes: 1).WithArchivedRecords(5);
        s.RestartWith(defaults => defaults with { Cleanup = TopicCleanup.Compact, Durability = TopicDurability.Memory });
        Assert.True(s.Cluster.Newest!.Topics.Find(T.Topic)!.Config is { IsCompacted: false, Durability: TopicDurability.Fsync });
    }

    [Fact]
    public void A17_AFullStoreIsFreedByADeletionThoughOneObjectIsLockedAndAnUploadHangs()
    {
        using ArchiveScript s = new ArchiveScript(nodes: 1, with: a => a with { ObjectBytesMax = 1_000 }).WithArchivedRecords(40);
        string locked = s.ArchivedKeys()[0];
        s.Store.Refuses = (operation, key) =>
            operation == "put" ? key.EndsWith(".log", StringComparison.Ordinal) : operation == "delete" && key == locked;
        s.Write(T, 5);
        Assert.True(s.Call(T, b => b.DeleteRecords(T, new Offset(40), false, default)).IsOk);
        s.Until(() => s.ArchivedKeys().SequenceEqual([locked]));

        (s.Store.Holds, s.Store.Refuses) = ((operation, key) => operation == "put" && key.EndsWith(".log", StringComparison.Ordinal), null);
        s.Until(() => s.Store.Held > 0);
        Assert.True(s.Call(T, b => b.DeleteRecords(T, new Offset(41), false, default)).IsOk);
    }

    [Fact]
    public void A9_AFollowerSendsAReaderOfTheArchiveToTheLeader()
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(5);
        SimNode leader = s.Leader(T).Node;
        BrokerError error = s.Fetch(T, 0, node: s.Cluster.InService.First(node => node != leader)).Error!;
        Assert.Equal((ErrorCode.NotLeader, $"{leader.Id}"), (error.Code, error.Metadata["leaderNodeId"]));
    }

    [Fact]
    public void A3_ASlowPartitionKeepsOneObjectThatGrows()
    {
        using var s = new ArchiveScript(nodes: 1, with: settings => settings with { ObjectBytesMax = 1 << 20 });
        s.Script.Create(T.Topic, 1, Pairs("remote.storage.enable=true segment.bytes=1048576"));
        for (int i = 1; i <= 8; i++)
        {
            s.Write(T, 1);
            s.Until(() => s.Status(T).ArchivedEndOffset == i && s.ArchivedKeys().Length == 1);
        }

        Assert.Equal(0, s.Status(T).LocalStartOffset);
    }

    /// <summary>Regression: every upload repeated the whole last object, so a day's 3.75 MiB took 540 MiB of a versioned bucket.</summary>
    [Fact]
    public void A3_ASlowPartitionUploadsEachByteOnlyAFewTimes()
    {
        const int Uploads = 48;
        using var s = new ArchiveScript(nodes: 1, with: settings => settings with { ObjectBytesMax = 1 << 20 });
        s.Script.Create(T.Topic, 1, Pairs("remote.storage.enable=true segment.bytes=1048576"));
        long lagMsMax = 2 * s.Cluster.Settings.Archive.UploadIntervalMs;
        Dictionary<string, int> versions = [];
        for (int i = 1; i <= Uploads; i++)
        {
            s.Write(T, 1);
            s.Until(() => s.Status(T).ArchivedEndOffset == i || s.Status(T).UnarchivedAgeMs > lagMsMax);
            Assert.Equal(i, s.Status(T).ArchivedEndOffset);
            foreach (string key in s.ArchivedKeys())
            {
                versions[key] = s.Store.Objects[key].Length;
            }
        }

        Assert.Equal(Uploads, versions.Count);
        Assert.InRange(versions.Values.Sum(), 0, 5 * s.Status(T).ArchivedBytes);
        Assert.InRange(s.Status(T).Objects, 1, Uploads / 8);
    }

    [Fact]
    public void A6_TheFeatureIsUsedOnlyAfterTheFirstUpload()
    {
        using var s = new ArchiveScript();
        s.Script.Create(T.Topic, 1, Pairs(Tiered));
        s.Script.Run(5_000);
        Assert.DoesNotContain(ClusterFeature.Archive, s.Cluster.Newest!.Features.InUse);
        s.Write(T, 1);
        s.UntilOnlyArchived(T);
        Assert.Contains(ClusterFeature.Archive, s.Cluster.Newest!.Features.InUse);
    }

    [Fact]
    public void ANewReplicaCopiesOnlyTheLocalLogAndThenServesTheArchive()
    {
        using ArchiveScript s = new ArchiveScript().WithArchivedRecords(50);
        SimNode added = s.MoveToNewNode(T);
        Assert.InRange(added.Broker!.DescribeTopic(T.Topic).Value.Partitions[0].SizeBytes, 0, 1_000);
        Assert.Equal(Range(0, 50), s.Offsets(T));
    }

    [Fact]
    public void MorePartitionsThanTheCacheHoldsAreAllReadAndEachBlockOnce()
    {
        const int Partitions = 24;
        using var s = new ArchiveScript(nodes: 1, with: settings => settings with { CacheBytesMax = 20_000 });
        s.Script.Create(T.Topic, Partitions, Pairs(Tiered));
        TopicPartition[] all = [.. Enumerable.Range(0, Partitions).Select(i => T with { Partition = i })];
        Array.ForEach(all, partition => s.Write(partition, 6));
        Array.ForEach(all, s.UntilOnlyArchived);
        (long[] at, long bytes) = (new long[Partitions], s.Store.BytesRead);
        s.Until(() =>
        {
            var command =
                new FetchCommand([.. all.Select(p => new FetchItem(p, new(at[p.Partition]), 4_000, Epoch.None))], 1, 1 << 20, 100);
            using FetchedSlices response = s.Call(T, b => b.Fetch(command, default)).Value;
            at = [.. response.Items.ToArray().Select(item => item.Error is null ? item.Slice.NextOffset.Value : -1)];
            return at.All(offset => offset == 6);
        });
        Assert.InRange(s.Store.BytesRead - bytes, 0, 2.1 * s.ArchivedKeys().Sum(key => s.Store.Objects[key].Length));
    }

    [Theory]
    [InlineData("cleanup.policy=compact", "cleanup.policy=compact")]
    [InlineData("durability=memory", "durability=memory")]
    [InlineData("retention.ms=1000 local.retention.ms=2000", "local.retention.ms 2000 keeps more than retention.ms 1000")]
    [InlineData("retention.bytes=1000 local.retention.bytes=-1", "local.retention.bytes -1 keeps more than retention.bytes 1000")]
    public void A2_SettingsThatContradictTheArchiveAreRefusedWhicheverComesFirst(string settings, string message)
    {
        using var s = new ArchiveScript(nodes: 1);
        s.Script.Create(T.Topic, 1, Pairs("remote.storage.enable=true"));
        Assert.Contains(message, s.Alter(settings).Error!.Message);
        Assert.True(s.Alter($"remote.storage.enable=false {settings}").IsOk);
        Assert.Contains(message, s.Alter("remote.storage.enable=true").Error!.Message);
    }

    [Fact]
    public void AClusterWithoutAStoreRefusesTheSettingAndNamesTheOption()
    {
        using var s = new ArchiveScript(with: _ => new ArchiveSettings());
        s.Script.Create(T.Topic);
        Assert.Contains("Archive:Url", s.Alter("remote.storage.enable=true").Error!.Message);
    }
}
