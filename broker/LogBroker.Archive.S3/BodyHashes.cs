using System.Security.Cryptography;

namespace LogBroker.Archive.S3;

/// <summary>The hashes of an upload, computed once and in place. The AWS SDK would copy the body for each, and at each retry.</summary>
/// <param name="Md5">In base64. The server compares it with what it received.</param>
/// <param name="Sha256">In hexadecimal, for the signature; or null.</param>
internal sealed record BodyHashes(string Md5, string? Sha256)
{
    /// <summary>Small enough that the second hash finds it in the processor's cache.</summary>
    private const int StepBytes = 128 * 1024;

    /// <summary>Larger bodies get a thread of their own, because the thread pool serves the broker's clients.</summary>
    private const int PooledBytesMax = 256 * 1024;

    public static Task<BodyHashes> Of(ReadOnlyMemory<byte> body, bool withSha256, StallDeadline deadline) => Task.Factory.StartNew(
        () => Compute(body.Span, withSha256, deadline),
        deadline.Token,
        body.Length > PooledBytesMax ? TaskCreationOptions.LongRunning : TaskCreationOptions.None,
        TaskScheduler.Default);

    private static BodyHashes Compute(ReadOnlySpan<byte> body, bool withSha256, StallDeadline deadline)
    {
        using var md5 = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
        using IncrementalHash? sha256 = withSha256 ? IncrementalHash.CreateHash(HashAlgorithmName.SHA256) : null;
        for (int at = 0; at < body.Length; at += StepBytes)
        {
            deadline.Token.ThrowIfCancellationRequested();
            ReadOnlySpan<byte> step = body.Slice(at, Math.Min(StepBytes, body.Length - at));
            md5.AppendData(step);
            sha256?.AppendData(step);
        }

        deadline.Extend();
        return new BodyHashes(
            Convert.ToBase64String(md5.GetHashAndReset()), sha256 is null ? null : Convert.ToHexStringLower(sha256.GetHashAndReset()));
    }
}
