using NativeImport;
using RocksDbSharp;

namespace LogBroker.Storage;

/// <summary>Loads RocksDbSharp and the native library of RocksDB, once per process. Thread-safe.</summary>
public static class RocksLibrary
{
    private static readonly Lazy<Exception?> LoadError = new(TryLoad);

    /// <summary>The message for a native library that cannot be loaded.</summary>
    public static string Missing
    {
        get
        {
            if (OperatingSystem.IsWindows())
            {
                return MissingMessage("rocksdb.dll", "Windows on x64; on Arm, run the x64 version of .NET");
            }

            if (OperatingSystem.IsMacOS())
            {
                return MissingMessage("librocksdb.dylib", "macOS on x64 or arm64");
            }

            return RocksImporter.LibraryName == "rocksdb"
                ? MissingMessage("librocksdb.so", "Linux with glibc 2.34 or newer")
                : MissingMessage("librocksdb-musl.so", "Linux with musl on x64 or arm64");
        }
    }

    /// <summary>Starts loading on another thread. Opening a store waits for that thread, and reports its failure.</summary>
    public static void LoadInBackground() => new Thread(() => _ = LoadError.Value) { IsBackground = true, Name = "rocksdb-load" }.Start();

    /// <summary>Returns when RocksDbSharp can be used.</summary>
    /// <exception cref="DllNotFoundException">The library is missing or does not fit this system.</exception>
    internal static void EnsureLoaded()
    {
        if (LoadError.Value is { } error)
        {
            throw new DllNotFoundException(Missing, error);
        }
    }

    private static Exception? TryLoad()
    {
        try
        {
            Load();
            return null;
        }
        catch (Exception e)
        {
            return e;
        }
    }

    private static void Load()
    {
        // Null in logbrokerd, whose copy of RocksDbSharp does not search for the library (packaging/RocksDbSharp.targets).
        Native.Instance ??= Importers.Import<Native>(new RocksImporter(), "rocksdb", version: "", suppressUnload: true);

        // Options use `dynamic`, whose first use in a process is slow.
        _ = RocksDatabase.NewOptions(walBytesMax: 0, Recovery.PointInTime);
    }

    private static string MissingMessage(string file, string needs) =>
        $"{file}, which belongs beside logbrokerd, is missing or does not fit this system: it needs {needs}";
}
