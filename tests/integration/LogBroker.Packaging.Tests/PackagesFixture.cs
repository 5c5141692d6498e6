using System.Runtime.InteropServices;

namespace LogBroker.Packaging.Tests;

/// <summary>
/// Runs packaging/build.sh for this machine, once for all tests of the collection. It builds in a temporary directory, and changes neither
/// the checkout nor the package cache. With LOGBROKER_PACKAGES=DIR, the files in that directory are tested instead.
/// </summary>
public sealed class PackagesFixture : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(15);
    private static readonly bool IsArm = RuntimeInformation.OSArchitecture == Architecture.Arm64;

    private Task<Image>? _image;

    internal static string DebianArchitecture => IsArm ? "arm64" : "amd64";

    internal string Root { get; } = Directory.CreateTempSubdirectory("logbroker-packages-").FullName;

    /// <summary>A unique version, so that no cache holds it.</summary>
    internal string Version { get; private set; } = $"999.0.0-test.{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}";

    /// <summary>The directory with the built packages and archives.</summary>
    internal string Feed { get; private set; } = "";

    /// <summary>The unpacked archive.</summary>
    internal string Unpacked => Path.Combine(Root, "logbroker");

    private static string Platform => IsArm ? "linux-arm64" : "linux-x64";

    public async ValueTask InitializeAsync()
    {
        // The build takes minutes, so skip it if no test will use it.
        if (!TestEffort.IsHigh)
        {
            return;
        }

        if (Environment.GetEnvironmentVariable("LOGBROKER_PACKAGES") is { Length: > 0 } made)
        {
            Feed = Path.GetFullPath(made);
            string tool = Assert.Single(Directory.GetFiles(Feed, "logbrokerd.*.nupkg"));
            Version = Path.GetFileNameWithoutExtension(tool)["logbrokerd.".Length..];
        }
        else
        {
            Feed = Path.Combine(Root, "feed");
            string[] args = ["--out", Feed, "--version", Version, "--quick", "nuget", "deb-" + DebianArchitecture];
            (await Command.RunAsync(
                Command.InRepository("packaging/build.sh"), args, Root, Deadline, ("LOGBROKER_BUILD_DIR", Path.Combine(Root, "build"))))
                .MustSucceed();
        }

        await Command.OutputAsync("tar", "-C", Root, "-xf", Path.Combine(Feed, $"logbroker-{Version}-{Platform}.tar.gz"));

        // Adds the feed to whatever sources the machine has.
        await File.WriteAllTextAsync(
            Path.Combine(Root, "NuGet.config"),
            $"""<configuration><packageSources><add key="packed" value="{Feed}" /></packageSources></configuration>""");
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(Root, recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>Creates an empty directory for one test.</summary>
    internal string NewDirectory() => Directory.CreateDirectory(Path.Combine(Root, Path.GetRandomFileName())).FullName;

    /// <summary>The image, built on first use.</summary>
    internal Task<Image> ImageAsync() => _image ??= Image.BuildAsync(Feed, Version, NewDirectory());
}

/// <summary>Tests that share the packages. They start builds and brokers, so they run alone.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class PackagesDefinition : ICollectionFixture<PackagesFixture>
{
    internal const string Name = "packages";
}
