using System.Buffers.Binary;
using System.IO.Compression;

namespace LogBroker.Protocol;

/// <summary>gzip: writes one member, reads any number of concatenated members.</summary>
internal sealed class GzipCodec : IRecordCodec
{
    private const int HeaderBytes = 10;
    private const int TrailerBytes = 8;

    /// <summary>Initial buffer size per compressed byte, because the length in the trailer is untrusted.</summary>
    private const int InitialRatio = 32;

    public unsafe BrokerError? Decompress(ReadOnlySpan<byte> compressed, int bytesMax, RecordMemory output)
    {
        if (compressed.Length < HeaderBytes + TrailerBytes)
        {
            return BatchErrors.Corrupt(BatchHeader.Bytes, "gzip data is truncated");
        }

        uint lastMemberBytes = BinaryPrimitives.ReadUInt32LittleEndian(compressed[^4..]);
        int reserveBytes = (int)Math.Min(lastMemberBytes, Math.Min(bytesMax, (long)compressed.Length * InitialRatio));
        try
        {
            fixed (byte* start = compressed)
            {
                using var input = new UnmanagedMemoryStream(start, compressed.Length);
                using var gzip = new GZipStream(input, CompressionMode.Decompress);
                while (true)
                {
                    // One byte more than allowed, to see whether there is one.
                    Span<byte> space = output.Reserve(Math.Min(reserveBytes, bytesMax - output.Length) + 1);
                    int read = gzip.Read(space[..Math.Min(space.Length, bytesMax - output.Length + 1)]);
                    if (read == 0)
                    {
                        break;
                    }

                    output.Advance(read);
                    if (output.Length > bytesMax)
                    {
                        return BatchErrors.DecompressesTooMuch(compressed.Length, bytesMax);
                    }

                    reserveBytes = 0;
                }
            }
        }
        catch (Exception e) when (e is InvalidDataException or IOException)
        {
            return BatchErrors.Corrupt(BatchHeader.Bytes, "gzip data is malformed");
        }

        // The stream does not report a missing end.
        return output.Length < lastMemberBytes
            ? BatchErrors.Corrupt(BatchHeader.Bytes, "gzip data is truncated or its length is wrong")
            : null;
    }

    public void Compress(ReadOnlySpan<byte> records, int? level, RecordMemory output)
    {
        using var stream = new OutputStream(output);
        using GZipStream gzip = level is { } chosen
            ? new GZipStream(stream, new ZLibCompressionOptions { CompressionLevel = chosen })
            : new GZipStream(stream, CompressionLevel.Optimal);
        gzip.Write(records);
    }

    /// <summary>Adapts the memory to a stream, which GZipStream requires.</summary>
    private sealed class OutputStream(RecordMemory output) : Stream
    {
        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override void Write(ReadOnlySpan<byte> bytes) => output.Write(bytes);

        public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer.AsSpan(offset, count));

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
