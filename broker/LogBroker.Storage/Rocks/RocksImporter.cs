using System.Runtime.InteropServices;
using NativeImport;

namespace LogBroker.Storage;

/// <summary>
/// Gives RocksDbSharp the native library that .NET resolves for the program. RocksDbSharp's own search starts in the working directory,
/// so it would run any library that was placed there, and it throws an exception for each path that it tries.
/// </summary>
internal sealed class RocksImporter : INativeLibImporter
{
    private readonly nint _library = NativeLibrary.Load(LibraryName, typeof(RocksImporter).Assembly, searchPath: null);

    /// <summary>The library's name, without the platform's prefix and extension.</summary>
    public static string LibraryName =>
        RuntimeInformation.RuntimeIdentifier.Contains("musl", StringComparison.Ordinal) ? "rocksdb-musl" : "rocksdb";

    public nint LoadLibrary(string name) => _library;

    public string Translate(string name, string suffix = "") => name;

    public nint GetProcAddress(nint lib, string entryPoint) => NativeLibrary.TryGetExport(lib, entryPoint, out nint address) ? address : 0;

    public object? GetDelegate(nint lib, string entryPoint, Type delegateType)
    {
        nint address = GetProcAddress(lib, entryPoint);
        return address == 0 ? null : Marshal.GetDelegateForFunctionPointer(address, delegateType);
    }

    public void FreeLibrary(nint lib) => NativeLibrary.Free(lib);
}
