using RocksDbSharp;

namespace LogBroker.Storage;

/// <summary>Classifies errors of RocksDB. Its C API returns no codes, only the text of a <c>Status</c>: code, subcode, details.</summary>
internal static class RocksErrors
{
    public static bool IsCorruption(this RocksDbException error) => error.Message.StartsWith("Corruption", StringComparison.Ordinal);

    public static bool IsDiskFull(this RocksDbException error) =>
        error.IsIo("No space left on device") || error.IsIo("Disk quota exceeded");

    public static bool IsFileMissing(this RocksDbException error) => error.IsIo("No such file or directory");

    private static bool IsIo(this RocksDbException error, string detail) =>
        error.Message.StartsWith("IO error", StringComparison.Ordinal) && error.Message.Contains(detail, StringComparison.Ordinal);
}
