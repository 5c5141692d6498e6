using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace LogBroker.Cli;

/// <summary>
/// Knows a file again by what was read of it: its first and its last bytes. A name or a size does not: a log is renamed, copied, and
/// truncated and filled again between two looks.
/// </summary>
/// <param name="Bytes">How many were read.</param>
/// <param name="Hash">Of both ends of them.</param>
internal sealed record FileMark(long Bytes, string Hash)
{
    private const int EndBytes = 1024;

    /// <summary>Of a file that is empty or not there. Every file has these bytes.</summary>
    public static FileMark Empty { get; } = new(0, Convert.ToHexStringLower(SHA256.HashData([])));

    /// <summary>The mark of the first bytes of a file; null when it has fewer.</summary>
    public static FileMark? Of(SafeFileHandle file, long bytes)
    {
        int count = (int)Math.Min(bytes, EndBytes);
        Span<byte> ends = stackalloc byte[2 * count];
        return RandomAccess.Read(file, ends[..count], 0) + RandomAccess.Read(file, ends[count..], bytes - count) == ends.Length
            ? new FileMark(bytes, Convert.ToHexStringLower(SHA256.HashData(ends)))
            : null;
    }

    /// <summary>True when the file still has these bytes.</summary>
    public bool IsOf(SafeFileHandle file) => Of(file, Bytes) == this;
}
