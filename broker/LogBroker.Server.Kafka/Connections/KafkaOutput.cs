using System.Runtime.InteropServices;
using LogBroker.Kafka;
using LogBroker.Replication;
using LogBroker.Server.Listeners;
using LogBroker.Storage;

namespace LogBroker.Server.Kafka;

/// <summary>
/// A response being sent: its serialized bytes, and the positions at which log slices are inserted. The slices stay in the log until they
/// are sent. Reused for successive responses. Not thread-safe.
/// </summary>
internal sealed class KafkaOutput : IKafkaRecordsOutput
{
    /// <summary>A shorter slice is copied, so that those of many partitions go out in one system call.</summary>
    private const int UncopiedBytesMin = 64 * 1024;

    private readonly List<(int At, LogSlice Slice, int Length)> _inserts = [];
    private readonly List<short> _errors = [];
    private long _inserted;
    private byte[]? _bytes;
    private int _length;

    // The read position: serialized bytes, complete inserts, and bytes of the next insert.
    private int _readBytes;
    private int _readInserts;
    private int _readSlice;

    // How much of the next long slice must be copied, because the socket has not taken all of it from the log.
    private int _bytesToCopy;

    /// <summary>The serialized bytes, without log slices.</summary>
    public Memory<byte> Bytes => _bytes.AsMemory(0, _length);

    /// <summary>True when there are log slices, so the response must be consumed with <see cref="Read"/>.</summary>
    public bool HasLogSlices => _inserts.Count > 0;

    /// <summary>The error codes in the response, for metrics.</summary>
    public List<short> Errors => _errors;

    /// <summary>All bytes, those of the log included.</summary>
    public long Length => _length + _inserted;

    /// <summary>True when <see cref="Read"/> and <see cref="SendLog"/> have consumed all bytes.</summary>
    public bool IsAtEnd => _readBytes == _length && _readInserts == _inserts.Count;

    // The number of log bytes that come next; 0 when serialized bytes come next.
    private int NextInsertBytes => _readInserts < _inserts.Count && _inserts[_readInserts].At == _readBytes
        ? _inserts[_readInserts].Length - _readSlice
        : 0;

    public void Advance(int count) => _length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsMemory(_length);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsSpan(_length);
    }

    public void Insert(object source, int length)
    {
        if (length > 0)
        {
            _inserts.Add((_length, (LogSlice)source, length));
            _inserted += length;
        }
    }

    public void NoteError(short code) => _errors.Add(code);

    /// <summary>
    /// Copies the next bytes into the send buffer and returns their count. It stops at a long log slice, which <see cref="SendLog"/> sends,
    /// unless TLS needs all of it copied.
    /// </summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    public int Read(Span<byte> destination, bool copiesAll = false)
    {
        int filled = 0;
        while (filled < destination.Length && !IsAtEnd)
        {
            Span<byte> rest = destination[filled..];
            int sliceBytes = NextInsertBytes;
            if (sliceBytes >= UncopiedBytesMin && !copiesAll)
            {
                return _bytesToCopy == 0 ? filled : filled + ReadInsert(rest[..Math.Min(rest.Length, _bytesToCopy)]);
            }

            filled += sliceBytes == 0 ? ReadBytes(rest) : ReadInsert(rest);
        }

        return filled;
    }

    /// <summary>If a long log slice comes next, sends as much of it as the socket accepts, without copying.</summary>
    /// <exception cref="IOException">The log cannot be read.</exception>
    public void SendLog(SafeHandle socket)
    {
        int sliceBytes = NextInsertBytes;
        _bytesToCopy = 0;
        if (sliceBytes < UncopiedBytesMin)
        {
            return;
        }

        int sent = _inserts[_readInserts].Slice.Send(socket, _readSlice, sliceBytes);
        Skip(sent);
        if (sent < sliceBytes)
        {
            _bytesToCopy = SliceWriting.BytesToCopyAfter(sent);
        }
    }

    /// <summary>Discards the response. An idle connection holds no buffer.</summary>
    public void Clear()
    {
        _inserts.Clear();
        _errors.Clear();
        _length = 0;
        _inserted = 0;
        _readBytes = 0;
        _readInserts = 0;
        _readSlice = 0;
        _bytesToCopy = 0;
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
            _readInserts++;
            _readSlice = 0;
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
