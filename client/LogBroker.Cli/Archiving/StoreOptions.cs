using System.CommandLine;
using System.Runtime.CompilerServices;
using LogBroker.Archive.S3;
using LogBroker.Storage;

namespace LogBroker.Cli;

/// <summary>The options that name the archive's store, for a command that reads it without a node.</summary>
internal sealed class StoreOptions
{
    public Option<string?> Url { get; } = Options.Text("--archive", null, "URL", "The nodes' Archive:Url, to show what the store has.");

    public Option<string?> Endpoint { get; } = Options.Text("--archive-endpoint", null, "URL", "The nodes' Archive:Endpoint.");

    public Option<string?> Region { get; } = Options.Text("--archive-region", null, "REGION", "The nodes' Archive:Region.");

    /// <summary>Returns null if no store is named. Does no I/O.</summary>
    public IObjectStore? Open(ParseResult given)
    {
        StoreArgument Of(Option<string?> option) => new(option.Name, given.GetValue(option) ?? "");
        if (Of(Url).Text + Of(Endpoint).Text + Of(Region).Text == "")
        {
            return null;
        }

        StoreAddress address = StoreAddress.Parse(Of(Url), Of(Endpoint), Of(Region));
        return address is DirectoryAddress directory
            ? new DirectoryObjectStore(HostSystem.Disk, new DirectoryStoreSettings(directory.FullPath), TimeProvider.System)
            : OpenS3((BucketAddress)address);
    }

    /// <summary>Not inlined, and returns the interface, so that no other method makes .NET load the S3 assemblies.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static IObjectStore OpenS3(BucketAddress bucket) => new S3ObjectStore(bucket.ToSettings());
}
