using System.Text.RegularExpressions;

namespace LogBroker.Lint.Tests;

/// <summary>RocksDB is called through RocksDbSharp, from one folder.</summary>
public sealed partial class RocksBindingTests
{
    private static IEnumerable<string> ProductFiles =>
        Repository.SourceFiles.Where(file => file.Split('/')[0] is "broker" or "client" or "protos");

    [Fact]
    public void The_product_imports_no_function_of_RocksDB()
    {
        string[] importing = [.. ProductFiles.Where(file => NativeImport().IsMatch(Repository.Read(file)))];

        Assert.NotEmpty(importing); // those of libc
        Findings.None(importing.Where(file => Repository.Read(file).Contains("rocksdb", StringComparison.Ordinal)));
    }

    /// <summary>The server's trimmed copy of RocksDbSharp has only the members that LogBroker.Storage calls.</summary>
    [Fact]
    public void Only_the_stores_use_RocksDbSharp() => Findings.None(ProductFiles
        .Where(file => !file.StartsWith("broker/LogBroker.Storage/Rocks/", StringComparison.Ordinal))
        .Where(file => Repository.Read(file).Contains("RocksDbSharp", StringComparison.Ordinal)));

    [GeneratedRegex(@"\b(Dll|Library)Import(Attribute)?\(")]
    private static partial Regex NativeImport();
}
