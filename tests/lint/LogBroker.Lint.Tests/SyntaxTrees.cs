using System.Collections.Concurrent;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace LogBroker.Lint.Tests;

/// <summary>Source files as trees, each parsed once for all tests. Thread-safe.</summary>
internal static class SyntaxTrees
{
    private static readonly CSharpParseOptions Options = new(LanguageVersion.Preview);
    private static readonly ConcurrentDictionary<string, Lazy<SyntaxTree>> Trees = new(StringComparer.Ordinal);

    public static SyntaxTree Of(string path) =>
        Trees.GetOrAdd(path, p => new Lazy<SyntaxTree>(() => CSharpSyntaxTree.ParseText(Repository.Read(p), Options))).Value;
}
