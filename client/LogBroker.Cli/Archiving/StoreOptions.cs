using System.CommandLine;
using System.Runtime.CompilerServices;
using LogBroker.Archive.S3;
using LogBroker.Storage;

namespace LogBroker.Cli;

/// <summary>The options that name the archive's store, for a command that reads it without a node.</summary>
internal sealed class StoreOptions
{
    private const string S3Scheme = "s3://";

    public Option<string?> Url { get; } = Options.Text("--archive", null, "URL", "The nodes' Archive:Url, to show what the store has.");

    public Option<string?> Endpoint { get; } = Options.Text("--archive-endpoint", null, "URL", "The nodes' Archive:Endpoint.");

    public Option<string?> Region { get; } = Options.Text("--archive-region", null, "REGION", "The nodes' Archive:Region.");

    /// <summary>Returns null if no store is named. Does no I/O.</summary>
    public IObjectStore? Open(ParseResult given)
    {
        string url = given.GetValue(Url) ?? "";
        string endpoint = given.GetValue(Endpoint) ?? "";
        string region = given.GetValue(Region) ?? "";
        if (url.StartsWith(S3Scheme, StringComparison.Ordinal))
        {
            if (endpoint.Length > 0 && !(Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? uri) && uri.Scheme is "http" or "https"))
            {
                throw CliException.Usage($"{Endpoint.Name} is not an address", "give http[s]://HOST:PORT");
            }

            return OpenS3(url[S3Scheme.Length..].TrimEnd('/').Split('/', 2), endpoint, region);
        }

        if (endpoint.Length > 0 || region.Length > 0 || url.Contains("://", StringComparison.Ordinal))
        {
            throw CliException.Usage(
                $"{Url.Name} takes s3://BUCKET/PREFIX or a directory", $"{Endpoint.Name} and {Region.Name} apply only to a bucket");
        }

        return url.Length == 0
            ? null
            : new DirectoryObjectStore(
                HostSystem.Disk, new DirectoryStoreSettings(Path.TrimEndingDirectorySeparator(Path.GetFullPath(url))), TimeProvider.System);
    }

    /// <summary>Not inlined, and returns the interface, so that no other method makes .NET load the S3 assemblies.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static IObjectStore OpenS3(string[] path, string endpoint, string region) =>
        new S3ObjectStore(new S3Settings(path[0], path.ElementAtOrDefault(1) ?? "")
        {
            Endpoint = endpoint,
            Region = region,
            UsesPathStyle = endpoint.Length > 0,
        });
}
