using System.Buffers;
using System.IO.Compression;

namespace LogBroker.HttpApi;

/// <summary>
/// Decompresses a whole gzip body, which may have several members. GZipStream ends silently where its input is cut off or stops being
/// gzip, and its strict mode would apply to stored batches too. So a known member follows the body: its text comes out last only if every
/// member before it was complete.
/// </summary>
internal static class Gzip
{
    private const int ChunkBytes = 64 * 1024;

    private static readonly byte[] EndText = [.. Enumerable.Repeat(Guid.NewGuid().ToByteArray(), 4).SelectMany(bytes => bytes)];
    private static readonly byte[] EndMember = Compress(EndText);

    public static ReadOnlySpan<byte> Magic => [0x1f, 0x8b];

    /// <summary>Passes the decompressed bytes to a function, in chunks.</summary>
    /// <exception cref="InvalidDataException">The body is cut off or damaged; some chunks may have been passed.</exception>
    public static void Decompress(ReadOnlySpan<byte> body, Action<ReadOnlySpan<byte>> write)
    {
        using var gzip = new GZipStream(new MemoryStream([.. body, .. EndMember]), CompressionMode.Decompress);
        byte[] chunk = ArrayPool<byte>.Shared.Rent(ChunkBytes);
        try
        {
            // The last bytes stay in the chunk, because they may be the end text.
            int held = 0;
            while (gzip.Read(chunk.AsSpan(held)) is > 0 and int read)
            {
                int passed = Math.Max(0, held + read - EndText.Length);
                write(chunk.AsSpan(0, passed));
                held += read - passed;
                chunk.AsSpan(passed, held).CopyTo(chunk);
            }

            if (!chunk.AsSpan(0, held).SequenceEqual(EndText))
            {
                throw new InvalidDataException("the gzip data does not end with a complete member");
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(chunk);
        }
    }

    private static byte[] Compress(byte[] text)
    {
        using var member = new MemoryStream();
        using (var gzip = new GZipStream(member, CompressionLevel.SmallestSize))
        {
            gzip.Write(text);
        }

        return member.ToArray();
    }
}
