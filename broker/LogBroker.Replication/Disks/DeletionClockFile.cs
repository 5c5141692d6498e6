using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Replication;

/// <summary>
/// Keeps the <see cref="DeletionClock"/> between runs (R60 in docs/internals/replication.md). Numbers are big-endian.
/// <code>
///   deletion-clock  u32 CRC-32C of the rest | u8 version = 1 | u8 jumps | i64 time | each jump: i64 size, i64 time held | zeros to 512
/// </code>
/// It is one sector that is overwritten in place, so a full disk can still take it. It is not in the state store, where a write waits for
/// space, and a failed one ends the process.
/// Failure policy: an old, torn, missing or unreadable file only delays deletion, so a failure is logged and stops nothing. Thread-safe.
/// </summary>
public sealed class DeletionClockFile(IDisk disk, string directory, ILogger log)
{
    internal const string Name = "deletion-clock";

    private const long IntervalMs = 60_000;
    private const byte Version = 1;
    private const int FileBytes = 512;
    private const int VersionAt = 4;
    private const int CountAt = 5;
    private const int TimeAt = 6;
    private const int JumpsAt = 14;
    private const int JumpBytes = 16;

    private readonly string _path = directory + "/" + Name;
    private readonly Lock _gate = new();
    private bool _isNameDurable;
    private bool _hasFailed;
    private bool _isClosed;
    private volatile bool _isStoring;
    private long _dueAtMs; // monotonic time; only the tick uses it

    /// <summary>The state of the last run of a data directory that is not new.</summary>
    public DeletionClockState Load(long holdMs)
    {
        string reason;
        try
        {
            using IDiskFile file = disk.Open(_path, DiskAccess.ReadOnly);
            var bytes = new byte[FileBytes];
            if (file.Read(0, bytes) == FileBytes && Decode(bytes) is { } state)
            {
                return state;
            }

            reason = $"{_path} is damaged";
        }
        catch (DiskException e)
        {
            reason = e.Message;
        }

        ReplicationLog.DeletionClockUnknown(log, reason, holdMs / 1000);
        return DeletionClockState.Lost;
    }

    /// <summary>Stores the clock in the background, once the time is known and then every minute.</summary>
    public void Tick(LocalNode self, IBrokerThreads threads)
    {
        long nowMs = self.MonotonicMs;
        if (nowMs >= _dueAtMs && !_isStoring && self.Clock.Estimate.IsKnown)
        {
            _dueAtMs = nowMs + IntervalMs;
            StartStoring(self, threads);
        }
    }

    public void Store(LocalNode self)
    {
        lock (_gate)
        {
            if (_isClosed || self.CaptureDeletionClock() is not { } state)
            {
                return;
            }

            try
            {
                Write(Encode(state));
                _hasFailed = false;
            }
            catch (DiskException e)
            {
                if (!_hasFailed)
                {
                    ReplicationLog.DeletionClockNotStored(log, e.Message);
                }

                _hasFailed = true;
            }
        }
    }

    /// <summary>Stores the clock for the last time.</summary>
    public void Close(LocalNode self)
    {
        lock (_gate)
        {
            Store(self);
            _isClosed = true;
        }
    }

    private static byte[] Encode(DeletionClockState state)
    {
        var bytes = new byte[FileBytes];
        bytes[VersionAt] = Version;
        bytes[CountAt] = (byte)state.Jumps.Count;
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(TimeAt), state.TimeMs);
        for (int i = 0; i < state.Jumps.Count; i++)
        {
            Span<byte> jump = bytes.AsSpan(JumpsAt + (i * JumpBytes));
            BinaryPrimitives.WriteInt64BigEndian(jump, state.Jumps[i].ByMs);
            BinaryPrimitives.WriteInt64BigEndian(jump[sizeof(long)..], state.Jumps[i].HeldMs);
        }

        BinaryPrimitives.WriteUInt32BigEndian(bytes, Crc32C.Compute(bytes.AsSpan(VersionAt)));
        return bytes;
    }

    private static DeletionClockState? Decode(ReadOnlySpan<byte> bytes)
    {
        if (BinaryPrimitives.ReadUInt32BigEndian(bytes) != Crc32C.Compute(bytes[VersionAt..])
            || bytes[VersionAt] != Version
            || bytes[CountAt] > DeletionClock.JumpsMax)
        {
            return null;
        }

        var jumps = new HeldJump[bytes[CountAt]];
        for (int i = 0; i < jumps.Length; i++)
        {
            ReadOnlySpan<byte> jump = bytes[(JumpsAt + (i * JumpBytes))..];
            jumps[i] = new HeldJump(BinaryPrimitives.ReadInt64BigEndian(jump), BinaryPrimitives.ReadInt64BigEndian(jump[sizeof(long)..]));
        }

        return new DeletionClockState(BinaryPrimitives.ReadInt64BigEndian(bytes[TimeAt..]), jumps);
    }

    /// <summary>A separate method, so that an idle tick allocates no closure.</summary>
    private void StartStoring(LocalNode self, IBrokerThreads threads)
    {
        _isStoring = true;
        threads.Start(() =>
        {
            Store(self);
            _isStoring = false;
            return Task.CompletedTask;
        });
    }

    private void Write(byte[] bytes)
    {
        bool exists = disk.FileExists(_path);
        using IDiskFile file = disk.Open(_path, exists ? DiskAccess.ReadWrite : DiskAccess.CreateNew);
        file.Write(0, bytes);
        file.SyncData();
        if (!exists || !_isNameDurable)
        {
            disk.SyncDirectory(directory);
            _isNameDurable = true;
        }
    }
}
