using LogBroker.Archive.S3;

namespace LogBroker.Cli;

/// <summary>A directory or a bucket, as a command's arguments name it.</summary>
internal abstract record StoreAddress
{
    private const string S3Scheme = "s3://";

    /// <summary>Does no I/O.</summary>
    /// <exception cref="CliException">An argument is malformed, or does not apply.</exception>
    public static StoreAddress Parse(StoreArgument url, StoreArgument endpoint, StoreArgument region)
    {
        if (url.Text.StartsWith(S3Scheme, StringComparison.Ordinal) && url.Text[S3Scheme.Length..] is [not '/', ..] path)
        {
            bool isAddress = Uri.TryCreate(endpoint.Text, UriKind.Absolute, out Uri? uri) && uri.Scheme is "http" or "https";
            return endpoint.Text.Length == 0 || isAddress
                ? new BucketAddress(path.TrimEnd('/'), url.Name, endpoint, region)
                : throw CliException.Usage($"{endpoint.Name} is not an address", "give http[s]://HOST:PORT");
        }

        if (url.Text.Length == 0 || url.Text.Contains("://", StringComparison.Ordinal)
            || endpoint.Text.Length > 0 || region.Text.Length > 0)
        {
            throw CliException.Usage(
                $"{url.Name} takes s3://BUCKET/PREFIX or a directory", $"{endpoint.Name} and {region.Name} apply only to a bucket");
        }

        return new DirectoryAddress(Path.TrimEndingDirectorySeparator(Path.GetFullPath(url.Text)));
    }
}

/// <summary>An argument's name, and its text, which is empty if it is not given.</summary>
internal sealed record StoreArgument(string Name, string Text);

internal sealed record DirectoryAddress(string FullPath) : StoreAddress;

internal sealed record BucketAddress(string BucketAndPrefix, string UrlName, StoreArgument Endpoint, StoreArgument Region) : StoreAddress
{
    /// <summary>Its caller loads the S3 assemblies.</summary>
    public S3Settings ToSettings()
    {
        string[] parts = BucketAndPrefix.Split('/', 2);
        return new S3Settings(parts[0], parts.ElementAtOrDefault(1) ?? "")
        {
            Endpoint = Endpoint.Text,
            Region = Region.Text,
            UsesPathStyle = Endpoint.Text.Length > 0,
            Names = new S3SettingNames("command", UrlName, Endpoint.Name, Region.Name),
        };
    }
}
