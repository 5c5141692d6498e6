namespace LogBroker.Storage;

/// <summary>The native library of RocksDB, for people.</summary>
public static class RocksLibrary
{
    /// <summary>What to say when it cannot be loaded.</summary>
    public static string Missing =>
        OperatingSystem.IsWindows() ? Lacks("rocksdb.dll", "Windows on x64; on Arm, run the x64 version of .NET")
        : OperatingSystem.IsMacOS() ? Lacks("librocksdb.dylib", "macOS on x64 or arm64")
        : Lacks("librocksdb.so", "Linux with glibc 2.34 or newer");

    private static string Lacks(string file, string needs) =>
        $"{file}, which belongs beside logbrokerd, is missing or does not fit this system: it needs {needs}";
}
