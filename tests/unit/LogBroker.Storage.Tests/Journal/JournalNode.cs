using LogBroker.Protocol;
using LogBroker.TestKit;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Storage.Tests;

/// <summary>A data directory with a journal and a few logs on a simulated machine. Tracks what each log has acknowledged.</summary>
internal sealed class JournalNode : IFlushListener
{
    public const string JournalPath = "/data/journal";

    public static readonly JournalSettings Small = new() { FileBytes = 16 * 1024, BytesMax = 48 * 1024, SyncsBeforeStart = 0 };

    private static readonly TopicId Topic = new(Guid.Parse("aaaaaaaa-0000-0000-0000-000000000001"));

    private readonly Model[] _models;
    private int _ids;
    private int _serial;

    public JournalNode(int logs = 3)
    {
        Disk = new SimDisk(Machine);
        State = new SimStateStore(Machine);
        _models = [.. Enumerable.Range(0, logs).Select(_ => new Model())];
        Logs = new PartitionLog[logs];
    }

    public SimMachine Machine { get; } = new();

    public SimDisk Disk { get; }

    public SimStateStore State { get; }

    public RecordedFailure Failure { get; private set; } = new();

    public JournalSettings Settings { get; set; } = Small;

    public TopicConfig Config { get; set; } = new() { SegmentBytesMax = 2048, IndexIntervalBytes = 128, Cleanup = TopicCleanup.Compact };

    public int OpenFilesMax { get; init; } = LogEnvironment.OpenFilesMaxDefault;

    /// <summary>Frozen unless a test advances it.</summary>
    public FakeTimeProvider Time { get; } = new();

    public bool IsInCluster { get; init; }

    public DataDirectory Directory { get; private set; } = null!;

    public LogEnvironment Env { get; private set; } = null!;

    public PartitionLog[] Logs { get; }

    public FlushQueue Flushes { get; private set; } = null!;

    public string PathOf(int log) => Directory.PathOf("t", Topic, log);

    public string TailOf(int log) => PathOf(log) + "/" + Disk.PeekNames(PathOf(log)).Last(name => Path.GetExtension(name) == ".log");

    public int Durable(int log) => _models[log].Durable;

    public TailLoss TailLossOf(int log) => StoredTailLoss.Load(State, new PartitionId(Topic, log));

    /// <summary>Starts as a broker does. A damaged log is null.</summary>
    public void Open()
    {
        var options = new DataDirectoryOptions(new NodeId(1)) { NewId = () => new Guid(++_ids, 1, 1, new byte[8]), Joins = IsInCluster };
        Result<DataDirectory> opened = DataDirectory.Open(Disk, "/data", options);
        Assert.True(opened.IsOk, opened.Error?.Message);
        Directory = opened.Value;
        _ = Directory.Attach(State);
        Directory.RecoverJournal(State, NullLogger.Instance);
        var space = new DiskSpaceGuard(Disk, "/data", 0);
        var metrics = new StorageMetrics();
        Failure = new RecordedFailure();
        Journal journal = Directory.CreateJournal(Settings, space, metrics, Time);
        Env = new LogEnvironment(Disk, State, Failure, space, metrics, Time, OpenFilesMax, journal);
        Flushes = new FlushQueue(Env, withThread: false);
        for (int log = 0; log < Logs.Length; log++)
        {
            OpenLog(log);
        }
    }

    /// <summary>Opens, begins an epoch in each log, and commits until the journal takes appends.</summary>
    public JournalNode Start()
    {
        Open();
        for (int log = 0; log < Logs.Length; log++)
        {
            BeginEpoch(log);
        }

        while (Directory.Meta.Journal is null)
        {
            AppendToAll(times: 1);
        }

        return this;
    }

    public void Crash(LossMode mode, int seed = 0) => Machine.Restart(mode, new Random(seed));

    public void Stop()
    {
        Env.Journal!.Close(threads: 0);
        foreach (PartitionLog log in Logs)
        {
            log.Close();
            _models[log.Id.Index].Durable = (int)log.Bounds.Flushed.Value;
        }

        Directory.MarkCleanShutdown();
        Directory.Dispose();
    }

    public void BeginEpoch(int log) => Assert.Null(Logs[log].AppendMarker(new Epoch(++_models[log].Epoch), 1_000));

    /// <summary>Gives each log the key under which a replica stores its epoch and vote. Storage does not read the value.</summary>
    public JournalNode StoreVotes()
    {
        foreach (PartitionLog log in Logs)
        {
            State.Write(new StateBatch().Put(StateKey.Of(log.Id, StateKind.HardState), [1]), sync: true);
        }

        return this;
    }

    /// <summary>Appends one record. Three keys take turns, so a compaction has much to remove.</summary>
    public void Append(int log, int valueBytes = 90)
    {
        Model model = _models[log];
        int offset = model.Appended.Count;
        var record = new KeyedRecord(offset, Logs[log].Epochs.Last.Value, $"k{offset % 3}", $"{++_serial} ".PadRight(valueBytes, 'x'), 5);
        model.Appended.Add(record);
        byte[] batch = TestBatches.Keyed([(record.Key, record.Value)], record.TimestampMs, CompressionCodec.None, -1, -1);
        Assert.Null(Logs[log].Append([batch], Logs[log].Epochs.Last, 1_000).Error);
    }

    /// <summary>Appends a record to each log and runs a group commit, several times.</summary>
    public void AppendToAll(int times)
    {
        for (int i = 0; i < times; i++)
        {
            for (int log = 0; log < Logs.Length; log++)
            {
                Append(log);
            }

            Flush();
        }
    }

    public void Flush()
    {
        foreach (PartitionLog log in Logs.Where(log => log.IsDirty))
        {
            Flushes.Request(log);
        }

        _ = Flushes.RunFlush();
    }

    public void Flushed(PartitionLog log, FlushMark mark)
    {
        if (log.CompleteFlush(mark))
        {
            _models[log.Id.Index].Durable = (int)mark.Position.Offset.Value;
        }
    }

    public void Truncate(int log, int records)
    {
        Model model = _models[log];
        Offset end = Logs[log].Bounds.End - records;
        model.Durable = Math.Min(model.Durable, (int)end.Value);
        Assert.True(Logs[log].Truncate(Logs[log].Epochs.At(end), end));
        model.Appended.RemoveRange((int)end.Value, records);
    }

    public void Compact(int log)
    {
        Logs[log].RaiseHighWatermark(Logs[log].Bounds.Flushed);
        CompactionPlan plan = Logs[log].PlanCompaction(2_000, KeptBatches.None)!;
        Assert.True(Logs[log].FinishCompaction(new LogCleaner(Env, 1 << 16).Run(plan, CleanerThrottle.Unbounded)!));
    }

    /// <summary>Deletes all records that are durable.</summary>
    public void DeleteRecords(int log)
    {
        Logs[log].RaiseHighWatermark(Logs[log].Bounds.Flushed);
        Logs[log].AdvanceLogStart(Logs[log].Bounds.Flushed);
    }

    /// <summary>Deletes a replica and creates it again, so that new files get the names of old ones.</summary>
    public void Recreate(int log)
    {
        Logs[log].Dispose();
        _models[log].Durable = 0;
        Directory.DeletePartition("t", Topic, log, State);
        _models[log] = new Model();
        OpenLog(log);
        BeginEpoch(log);
    }

    /// <summary>After a start: each log has all that was acknowledged, and nothing that was truncated or never appended.</summary>
    public void Check(string when)
    {
        Assert.DoesNotContain(Disk.PeekNames("/data"), name => name.StartsWith("journal", StringComparison.Ordinal));
        for (int log = 0; log < Logs.Length; log++)
        {
            Assert.True(Logs[log] is not null, $"{when}: log {log} is damaged");
            Model model = _models[log];
            int end = (int)Logs[log].Bounds.End.Value;
            Assert.True(end >= model.Durable, $"{when}: log {log} ends at {end}, but {model.Durable} records were acknowledged");
            Assert.True(end <= model.Appended.Count, $"{when}: log {log} ends at {end}, but had only {model.Appended.Count} records");
            model.Appended.RemoveRange(end, model.Appended.Count - end);
            model.Durable = end;
            List<KeyedRecord> found = Read(Disk, log);
            Assert.True(found.All(record => record == model.Appended[(int)record.Offset]), $"{when}: log {log} has another record");
            IEnumerable<KeyedRecord> newestOfEachKey = model.Appended.Skip((int)Logs[log].Bounds.LogStart.Value).TakeLast(3);
            Assert.True(newestOfEachKey.All(found.Contains), $"{when}: log {log} lacks a record");
        }
    }

    /// <summary>The records in a log's files.</summary>
    public List<KeyedRecord> Read(IDisk disk, int log)
    {
        var found = new List<KeyedRecord>();
        foreach (DumpedBatch dumped in LogTail.SegmentsOf(disk, PathOf(log)).SelectMany(segment => LogVerifier.Dump(disk, segment)))
        {
            Offset next = dumped.Batch.BaseOffset;
            found.AddRange(dumped.Batch.IsEpochMarker ? [] : KeyedLog.Records(dumped.Bytes, ref next));
        }

        return found;
    }

    private void OpenLog(int log)
    {
        string path = Directory.CreatePartition("t", Topic, log);
        Logs[log] = PartitionLog.Open(Env, new PartitionId(Topic, log), path, Config, new LogOpenOptions(NowMs: 1_000)).Log!;
        Logs[log]?.FlushListener = this;
    }

    private sealed class Model
    {
        public List<KeyedRecord> Appended { get; } = [];

        public int Durable { get; set; }

        public int Epoch { get; set; }
    }
}
