using System.Buffers.Binary;
using System.Text;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Coordinators;

/// <summary>The newest record of a key.</summary>
/// <param name="Key">The key as it is in the log.</param>
/// <param name="Value">The value; never a tombstone.</param>
/// <param name="TimestampMs">The record's time.</param>
public readonly record struct LiveRecord(byte[] Key, byte[] Value, long TimestampMs);

/// <summary>
/// Materializes the live records of a coordinator's partition in the state store. A checkpoint offset is written in the same batch, so a
/// restart or takeover reads only the log after it. Every replica keeps this materialized view, so a new leader has little to read. The
/// view holds only committed records and is never rolled back; after a crash it resumes from an earlier offset. Used only from the
/// partition's loop.
/// Failure policy: a failed write ends the process; unreadable records are reported at takeover.
/// </summary>
internal sealed class CoordinatorStore(PartitionReplica replica)
{
    private const long StaleAfterMsMax = 12L * 3600 * 1000;
    private const long ClockSlackMs = 60_000;

    private const int CheckpointBytes = 16;
    private const int TimeBytes = 8;

    private StateBatch _batch = new();
    private Offset? _upTo;
    private long _asOfMs;

    /// <summary>Records before this offset are in the view; null until the view is opened.</summary>
    public Offset? UpTo => _upTo;

    /// <summary>Bytes of log that the last step read.</summary>
    public int StepBytes { get; private set; }

    /// <summary>True when the view has all committed records.</summary>
    public bool IsCaughtUp => _upTo is { } upTo && upTo >= replica.Log.Bounds.HighWatermark;

    /// <summary>Applies one slice of the log toward the high watermark. Returns any read error.</summary>
    /// <param name="isLeading">True when the high watermark is known to cover everything that was ever committed.</param>
    public BrokerError? Step(bool isLeading)
    {
        StepBytes = 0;
        LogBounds bounds = replica.Log.Bounds;
        Open(bounds, isLeading);
        Offset at = Offset.Max(_upTo!.Value, bounds.LogStart);
        if (at >= bounds.HighWatermark)
        {
            _ = Refresh();
            return null;
        }

        Result<int> bytes = LogReplayer.Step(replica.Log, at, bounds.HighWatermark, Apply);
        StepBytes = bytes.IsOk ? bytes.Value : 0;
        return bytes.Error;
    }

    /// <summary>
    /// A view not confirmed current for this long may have missed a tombstone that the cleaner removed, so it is rebuilt.
    /// </summary>
    private long StaleAfterMs => Math.Min(StaleAfterMsMax, replica.Topic.Config.DeleteRetentionMs / 2);

    /// <summary>
    /// Periodically records that the view is current, and returns true if it did. If the high watermark may be stale (from before a restart
    /// or a network partition), it queries the leader instead.
    /// </summary>
    public bool Refresh()
    {
        if (_upTo is not { } upTo || upTo == Offset.Zero || !IsCaughtUp || AgeMs <= StaleAfterMs / 4)
        {
            return false;
        }

        if (!IsCurrentAt(upTo))
        {
            replica.Consistency.RequestWatermark();
            return false;
        }

        _batch.Clear();
        Write(upTo);
        return true;
    }

    /// <summary>True if the offset is the high watermark, and that is current: this replica is the leader or is not lagging.</summary>
    private bool IsCurrentAt(Offset upTo) => upTo == replica.Log.Bounds.HighWatermark
        && (replica.View.Serves || (replica.View.Leader != replica.Self.Id && replica.Lag.BehindMs == 0));

    /// <summary>All live records, those of one entity together.</summary>
    public IEnumerable<LiveRecord> All() => ScanPrefix([]);

    /// <summary>The live records of an entity.</summary>
    public IEnumerable<LiveRecord> Of(string id)
    {
        byte[] name = Encoding.UTF8.GetBytes(id);
        var prefix = new byte[2 + name.Length];
        BinaryPrimitives.WriteInt16BigEndian(prefix, (short)name.Length);
        name.CopyTo(prefix, 2);
        return ScanPrefix(prefix);
    }

    private IEnumerable<LiveRecord> ScanPrefix(ReadOnlySpan<byte> prefix) => State
        .Scan(StateKey.Of(replica.Id, StateKind.CoordinatorRecord, prefix))
        .Select(pair => new LiveRecord(
            RecordKeyOf(pair.Key.AsSpan(StateKey.Of(replica.Id, StateKind.CoordinatorRecord).Length)),
            pair.Value[TimeBytes..],
            BinaryPrimitives.ReadInt64BigEndian(pair.Value)));

    private IStateStore State => replica.Context.Env.Logs.State;

    /// <summary>Time since the view was last confirmed current. A timestamp in the future counts as infinitely old.</summary>
    private long AgeMs
    {
        get
        {
            long ageMs = replica.Self.WallClockMs - _asOfMs;
            return ageMs >= -ClockSlackMs ? ageMs : long.MaxValue;
        }
    }

    private void Open(LogBounds bounds, bool isLeading)
    {
        if (_upTo is null)
        {
            byte[]? checkpoint = State.Get(StateKey.Of(replica.Id, StateKind.CoordinatorCheckpoint));
            bool hasCheckpoint = checkpoint is { Length: CheckpointBytes };
            _upTo = new Offset(hasCheckpoint ? BinaryPrimitives.ReadInt64BigEndian(checkpoint) : 0);
            _asOfMs = hasCheckpoint ? BinaryPrimitives.ReadInt64BigEndian(checkpoint.AsSpan(8)) : replica.Self.WallClockMs;
        }

        bool isOld = _upTo > Offset.Zero && AgeMs > StaleAfterMs; // regardless of the high watermark, which may not be known yet
        if (isOld || (isLeading && _upTo > bounds.HighWatermark))
        {
            Reset();
        }
    }

    private BrokerError? Apply(ReadOnlyMemory<byte> batches, Offset from, Offset next)
    {
        _batch.Clear();
        BrokerError? error = LogReplayer.EachRecord(batches, from, Put);
        if (error is null)
        {
            Write(next);
        }

        return error;
    }

    private BrokerError? Put(LogRecord record)
    {
        if (record.Key is not { } key || CoordinatorKeys.HeadOf(key.Span) is null)
        {
            return null; // not written by a coordinator
        }

        byte[] stateKey = StateKey.Of(replica.Id, StateKind.CoordinatorRecord, SuffixOf(key.Span));
        if (record.Value is not { } value)
        {
            _batch.Delete(stateKey);
            return null;
        }

        var stored = new byte[TimeBytes + value.Length];
        BinaryPrimitives.WriteInt64BigEndian(stored, record.TimestampMs);
        value.Span.CopyTo(stored.AsSpan(TimeBytes));
        _batch.Put(stateKey, stored);
        return null;
    }

    private void Reset()
    {
        _batch.Clear();
        foreach (KeyValuePair<byte[], byte[]> pair in State.Scan(StateKey.Of(replica.Id, StateKind.CoordinatorRecord)))
        {
            _batch.Delete(pair.Key);
        }

        Write(Offset.Zero);
    }

    /// <summary>Writes without fsync: lost updates are read from the log again.</summary>
    private void Write(Offset upTo)
    {
        if (upTo == Offset.Zero || IsCurrentAt(upTo))
        {
            _asOfMs = replica.Self.WallClockMs; // earlier tombstones were applied, or their keys will not be read
        }

        var checkpoint = new byte[CheckpointBytes];
        BinaryPrimitives.WriteInt64BigEndian(checkpoint, upTo.Value);
        BinaryPrimitives.WriteInt64BigEndian(checkpoint.AsSpan(8), _asOfMs);
        _batch.Put(StateKey.Of(replica.Id, StateKind.CoordinatorCheckpoint), checkpoint);
        replica.Context.WriteState(_batch, sync: false);
        _batch = new StateBatch(); // that of a catch-up is large, and the next write may be days away
        _upTo = upTo;
    }

    /// <summary>Moves the key's version after the id, so that an entity's records form one range.</summary>
    private static byte[] SuffixOf(ReadOnlySpan<byte> key)
    {
        int head = 4 + BinaryPrimitives.ReadInt16BigEndian(key[2..]);
        return [.. key[2..head], .. key[..2], .. key[head..]];
    }

    private static byte[] RecordKeyOf(ReadOnlySpan<byte> suffix)
    {
        int idBytes = 2 + BinaryPrimitives.ReadInt16BigEndian(suffix);
        return [.. suffix.Slice(idBytes, 2), .. suffix[..idBytes], .. suffix[(idBytes + 2)..]];
    }
}
