using LogBroker.Rpc.Server;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Security;

/// <summary>
/// The audit log file, readable only by its owner. It is opened for each line, so it can be moved at any time. A full file rotates to
/// NAME.1, up to NAME.4. A line that cannot be written is lost, and the node keeps running. Thread-safe.
/// </summary>
internal sealed class AuditFile(string path, TimeProvider time, ILogger log, long bytesMax = 64 * 1024 * 1024)
{
    private const int OldFiles = 4;

    private readonly Lock _lock = new();
    private readonly LogRateLimiter _failures = new(TimeSpan.FromSeconds(10), time);

    /// <summary>Returns why the path is unusable, or null. A full disk does not prevent startup.</summary>
    public string? Check() => TryAppend([]) is (UnauthorizedAccessException or DirectoryNotFoundException) and var failure
        ? $"the audit log {path} cannot be written: {failure.Message} Choose another file with --auth:auditfile"
        : null;

    public void Append(ReadOnlySpan<byte> line)
    {
        if (TryAppend(line) is { } failure && _failures.TryAcquire(out long suppressed))
        {
            SecurityLog.AuditFailed(log, path, failure.Message, suppressed);
        }
    }

    private Exception? TryAppend(ReadOnlySpan<byte> line)
    {
        var options = new FileStreamOptions { Mode = FileMode.Append, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        lock (_lock)
        {
            try
            {
                if (new FileInfo(path) is { Exists: true } current && current.Length >= bytesMax)
                {
                    Rotate();
                }

                using var file = new FileStream(path, options);
                file.Write(line);
                return null;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return e;
            }
        }
    }

    private void Rotate()
    {
        for (int age = OldFiles; age > 0; age--)
        {
            string newer = age == 1 ? path : $"{path}.{age - 1}";
            if (File.Exists(newer))
            {
                File.Move(newer, $"{path}.{age}", overwrite: true);
            }
        }
    }
}
