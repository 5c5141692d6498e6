using System.Runtime.InteropServices;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Whole batches of one segment. <c>_state</c> coordinates the holder with a revoking thread: revocation waits for a running copy, and a
/// revoked slice refuses further copies. Until it is filled it counts as copying. It holds its mapping, if any, until it is disposed or
/// revoked. If its bytes cannot be read, it quarantines the partition: a read that skips checksums would never find that.
/// </summary>
internal sealed class SegmentSlice(PublishedLog log, LogIndexes indexes, Segment segment, long issuedAt) : LogSlice
{
    private const int Idle = 0;
    private const int Copying = 1;
    private const int Returned = 2;

    private MappedRange _mapped;
    private long _start;
    private int _length;
    private Offset _base;
    private Offset _next;
    private SliceContents _contents;
    private Epoch? _unverifiedEpoch; // the epoch of its batches, until the first access has verified them
    private int _state = Copying;

    public override int Length => _length;

    public Segment Segment => segment;

    /// <summary>The byte of the segment at which it begins.</summary>
    public long Start => _start;

    public override bool HasRecords => _contents.HasRecords;

    public override bool HasEmptyRun => _contents.HasEmptyRun;

    public override Offset BaseOffset => _base;

    public override Offset NextOffset => _next;

    /// <summary>Its creation time, in ticks of the time provider.</summary>
    public long IssuedAt { get; } = issuedAt;

    // Links of the segment's list, guarded by its lock.
    internal SegmentSlice? NextSlice { get; set; }

    internal SegmentSlice? PreviousSlice { get; set; }

    /// <summary>See <see cref="Verification.OnAccess"/>. Call it before <see cref="Fill"/>.</summary>
    public void VerifyOnAccess(Epoch epoch) => _unverifiedEpoch = epoch;

    /// <summary>Sets the range, before the slice is handed out.</summary>
    public void Fill(MappedRange mapped, long start, int length, Offset baseOffset, Offset next, SliceContents contents)
    {
        _mapped = mapped;
        _contents = contents;
        _start = start;
        _length = length;
        _base = baseOffset;
        _next = next;
        Volatile.Write(ref _state, Idle);
    }

    /// <summary>Releases a slice that was never filled.</summary>
    public void Abandon()
    {
        Volatile.Write(ref _state, Returned);
        segment.Return(this);
    }

    public override void CopyTo(int start, Span<byte> destination)
    {
        BeginAccess(start, destination.Length);
        try
        {
            if (TryReadMapped(start, destination.Length, out ReadOnlyMemory<byte> bytes))
            {
                bytes.Span.CopyTo(destination);
                return;
            }

            segment.Copy(_start + start, destination);
            segment.Env.Metrics.CopiedReadBytes.Add(destination.Length);
        }
        catch (DiskReadException e)
        {
            Quarantine(new UnreadableFile(segment.Path, e));
            throw;
        }
        finally
        {
            EndAccess();
        }
    }

    public override SliceMemory Open()
    {
        BeginAccess(0, _length);
        try
        {
            if (TryReadMapped(0, _length, out ReadOnlyMemory<byte> bytes))
            {
                return new SliceMemory(this, bytes);
            }
        }
        catch
        {
            EndAccess();
            throw;
        }

        EndAccess();
        return base.Open();
    }

    public override int Send(SafeHandle socket, int start, int bytes)
    {
        BeginAccess(start, bytes);
        try
        {
            VerifyIfDue();
            long at = _start + start;
            segment.RequireLength(at + bytes);
            int sent = segment.File.Send(socket, at, bytes);
            StorageMetrics metrics = segment.Env.Metrics;
            (_mapped.IsMapped ? metrics.MappedReadBytes : metrics.CopiedReadBytes).Add(sent);
            metrics.ZeroCopyBytes.Add(sent);
            return sent;
        }
        catch (DiskReadException e)
        {
            Quarantine(new UnreadableFile(segment.Path, e));
            throw;
        }
        finally
        {
            EndAccess();
        }
    }

    public override void Dispose()
    {
        if (Interlocked.CompareExchange(ref _state, Returned, Idle) == Idle)
        {
            _mapped.Release();
            segment.Return(this);
        }
    }

    /// <summary>Ends a copy, a send or a read in place: the slice can be revoked again.</summary>
    public void EndAccess() => Volatile.Write(ref _state, Idle);

    /// <summary>Revokes the slice, unless a copy is running: then the next sweep does.</summary>
    public void Revoke() => Dispose();

    /// <summary>Reads from the mapping. Rechecks pages and file length, because the holder may have waited for its client.</summary>
    private bool TryReadMapped(int start, int length, out ReadOnlyMemory<byte> bytes)
    {
        bytes = default;
        VerifyIfDue();
        _mapped.Expire();
        if (!_mapped.TryPopulate(_start + start, length))
        {
            return false;
        }

        segment.RequireLength(_start + _length);
        bytes = _mapped.From(_start + start)[..length];
        segment.Env.Metrics.MappedReadBytes.Add(length);
        return true;
    }

    private void Quarantine(LogDamage damage)
    {
        if (!segment.IsRemoved)
        {
            _ = log.Quarantine(damage);
        }
    }

    private void VerifyIfDue()
    {
        if (_unverifiedEpoch is not { } epoch)
        {
            return;
        }

        try
        {
            new SegmentReader(indexes, segment).Verify(this, epoch);
            _unverifiedEpoch = null;
        }
        catch (LogDamageException e)
        {
            Quarantine(e.Damage);
            throw new DiskReadException("read", segment.Path, 0, $"damage at byte {e.Damage.Position}: {e.Damage.Reason}");
        }
    }

    private void BeginAccess(int start, int bytes)
    {
        Invariant.Require(start >= 0 && start + (long)bytes <= _length);
        if (Interlocked.CompareExchange(ref _state, Copying, Idle) != Idle)
        {
            throw new DiskReadException("lease", segment.Path, 0, "the slice was disposed, or revoked after its segment was deleted");
        }
    }
}
