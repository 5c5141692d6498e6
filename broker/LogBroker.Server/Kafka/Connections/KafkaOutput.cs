using System.Runtime.InteropServices;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Storage;

namespace LogBroker.Server;

/// <summary>
/// An answer on its way out: its own bytes, and the places between them where bytes of the log belong, which stay where they are until
/// they are sent. Used for one answer after the other, by one at a time.
/// </summary>
internal sealed class KafkaOutput : IKafkaRecordsOutput
{
    /// <summary>A piece of the log that is as long as this is not copied, but for its beginning.</summary>
    private const int UncopiedBytesMin = 256 * 1024;

    private const int CopiedBytes = 64 * 1024;

    private readonly List<(int At, LogSlice Slice, int Length)> _inserts = [];
    private readonly List<short> _errors = [];
    private long _inserted;
    private byte[]? _bytes;
    private int _length;

    // What was read: own bytes, whole inserts, and bytes of the insert behind them.
    private int _readBytes;
    private int _readInserts;
    private int _readSlice;

    /// <summary>Its own bytes.</summary>
    public Memory<byte> Bytes => _bytes.AsMemory(0, _length);

    /// <summary>True when its own bytes are not all: the whole is had by <see cref="Read"/>.</summary>
    public bool HasInserts => _inserts.Count > 0;

    /// <summary>The error codes in it.</summary>
    public List<short> Errors => _errors;

    /// <summary>All bytes, those of the log included.</summary>
    public long Length => _length + _inserted;

    // Bytes of the log that come next; 0 when it is the answer's own that do.
    private int NextInsertBytes => _readInserts < _inserts.Count && _inserts[_readInserts].At == _readBytes
        ? _inserts[_readInserts].Length - _readSlice
        : 0;

    /// <inheritdoc/>
    public void Advance(int count) => _length += count;

    /// <inheritdoc/>
    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsMemory(_length);
    }

    /// <inheritdoc/>
    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsSpan(_length);
    }

    /// <inheritdoc/>
    public void Insert(object source, int length)
    {
        if (length > 0)
        {
            _inserts.Add((_length, (LogSlice)source, length));
            _inserted += length;
        }
    }

    /// <inheritdoc/>
    public void NoteError(short code) => _errors.Add(code);

    /// <summary>
    /// Copies the next bytes to where they are sent from. Returns how many; 0 at the end. Of a long piece of the log only the beginning is
    /// copied: <see cref="SendLog"/> has the rest, unless TLS needs all of it copied.
    /// </summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    public int Read(Span<byte> destination, bool copiesAll = false)
    {
        int filled = 0;
        while (filled < destination.Length && (_readBytes < _length || _readInserts < _inserts.Count))
        {
            Span<byte> rest = destination[filled..];
            int log = NextInsertBytes;
            bool isLong = log >= UncopiedBytesMin && !copiesAll;
            filled += log == 0 ? ReadBytes(rest) : ReadInsert(isLong ? rest[..Math.Min(rest.Length, CopiedBytes)] : rest);
            if (isLong)
            {
                break;
            }
        }

        return filled;
    }

    /// <summary>
    /// Sends what comes next without copying it, if that is a long piece of the log, for as long as the socket takes it.
    /// </summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    public void SendLog(SafeHandle socket)
    {
        int log = NextInsertBytes;
        if (log >= CopiedBytes)
        {
            Skip(_inserts[_readInserts].Slice.Send(socket, _readSlice, log));
        }
    }

    /// <summary>Forgets the answer. An idle connection holds no buffer.</summary>
    public void Clear()
    {
        _inserts.Clear();
        _errors.Clear();
        (_length, _inserted) = (0, 0);
        (_readBytes, _readInserts, _readSlice) = (0, 0, 0);
        if (_bytes is { } bytes)
        {
            _bytes = null;
            PinnedBufferPool.Shared.Return(bytes);
        }
    }

    private int ReadBytes(Span<byte> destination)
    {
        int end = _readInserts < _inserts.Count ? _inserts[_readInserts].At : _length;
        int count = Math.Min(end - _readBytes, destination.Length);
        _bytes.AsSpan(_readBytes, count).CopyTo(destination);
        _readBytes += count;
        return count;
    }

    private int ReadInsert(Span<byte> destination)
    {
        (_, LogSlice slice, int length) = _inserts[_readInserts];
        int count = Math.Min(length - _readSlice, destination.Length);
        slice.CopyTo(_readSlice, destination[..count]);
        Skip(count);
        return count;
    }

    private void Skip(int count)
    {
        _readSlice += count;
        if (_readSlice == _inserts[_readInserts].Length)
        {
            (_readInserts, _readSlice) = (_readInserts + 1, 0);
        }
    }

    private void Reserve(int count)
    {
        int needed = _length + Math.Max(count, 1);
        if (_bytes is { } bytes && needed <= bytes.Length)
        {
            return;
        }

        byte[] larger = PinnedBufferPool.Shared.Rent(needed);
        if (_bytes is { } old)
        {
            old.AsSpan(0, _length).CopyTo(larger);
            PinnedBufferPool.Shared.Return(old);
        }

        _bytes = larger;
    }
}
