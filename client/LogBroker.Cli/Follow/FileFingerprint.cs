using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace LogBroker.Cli;

/// <summary>
/// A fingerprint of a file: the first and last bytes of what was read. A name or size is not enough, because a log may be renamed,
/// copied, or truncated and refilled between two polls.
/// </summary>
/// <param name="Bytes">The number of bytes read.</param>
/// <param name="Hash">The hash of their first and last bytes.</param>
internal sealed record FileFingerprint(long Bytes, string Hash)
{
    private const int SampleBytes = 1024;

    /// <summary>The fingerprint of an empty or missing file. It matches every file.</summary>
    public static FileFingerprint Empty { get; } = new(0, Convert.ToHexStringLower(SHA256.HashData([])));

    /// <summary>Fingerprints the first <paramref name="bytes"/> bytes of a file; null if the file is shorter.</summary>
    public static FileFingerprint? Of(SafeFileHandle file, long bytes)
    {
        int count = (int)Math.Min(bytes, SampleBytes);
        Span<byte> sample = stackalloc byte[2 * count];
        return RandomAccess.Read(file, sample[..count], 0) + RandomAccess.Read(file, sample[count..], bytes - count) == sample.Length
            ? new FileFingerprint(bytes, Convert.ToHexStringLower(SHA256.HashData(sample)))
            : null;
    }

    /// <summary>True when the file still has these bytes.</summary>
    public bool Matches(SafeFileHandle file) => Of(file, Bytes) == this;
}
