using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.InteropServices;
using System.Xml.Linq;

namespace LogBroker.Packaging.Tests;

/// <summary>Uses the NuGet packages as a user would, outside the repository.</summary>
[Collection(PackagesDefinition.Name)]
public sealed class PackageTests(PackagesFixture packages)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(10);

    [HeavyTheory]
    [InlineData("LogBroker.Protocol", "Google.Protobuf")]
    [InlineData("LogBroker.Rpc", "Google.Protobuf")]
    [InlineData("LogBroker.Client", "LogBroker.Protocol", "LogBroker.Rpc")]
    [InlineData("LogBroker.Client.Extensions", "LogBroker.Client", "Microsoft.Extensions.Options")]
    [InlineData("LogBroker.Client.ConfluentSerdes", "LogBroker.Client", "Confluent.Kafka", "Confluent.SchemaRegistry")]
    public void A_library_package_has_its_assembly_documentation_and_dependencies(string id, params string[] dependencies)
    {
        using var package = Open(id);
        Assert.Contains(package.Entries, entry => entry.FullName == $"lib/net10.0/{id}.dll");
        Assert.Contains(package.Entries, entry => entry.FullName == $"lib/net10.0/{id}.xml");
        Assert.Contains(package.Entries, entry => entry.FullName == "README.md");
        Assert.DoesNotContain(package.Entries, entry => entry.FullName.Contains(".so", StringComparison.Ordinal));

        var specification = Specification(package);
        Assert.Equal("Apache-2.0", Text(specification, "license"));
        Assert.NotEmpty(Text(specification, "description"));
        var named = specification.Descendants().Where(element => element.Name.LocalName == "dependency").ToDictionary(
            element => (string)element.Attribute("id")!, element => (string)element.Attribute("version")!);
        foreach (var dependency in dependencies)
        {
            Assert.Contains(dependency, named);
        }

        Assert.All(
            named.Where(pair => pair.Key.StartsWith("LogBroker.", StringComparison.Ordinal)),
            pair => Assert.Equal(packages.Version, pair.Value));
        Assert.DoesNotContain(named.Keys, name => name.StartsWith("Grpc.", StringComparison.Ordinal));
        Assert.DoesNotContain(named.Keys, name => name.Contains("AspNetCore", StringComparison.Ordinal));
    }

    [HeavyFact]
    public async Task Every_package_has_its_own_readme_its_commit_and_symbols()
    {
        string[] files = Directory.GetFiles(packages.Feed, "*.nupkg");
        Assert.InRange(files.Length, 7, int.MaxValue);
        bool isClone = (await Command.RunAsync("git", "rev-parse", "HEAD")).ExitCode == 0;
        Assert.All(files, file =>
        {
            using var package = ZipFile.OpenRead(file);
            var specification = Specification(package);
            using var reader = new StreamReader(package.GetEntry("README.md")!.Open());
            string readme = reader.ReadToEnd();
            Assert.Contains(Text(specification, "id"), readme.Split('\n')[0], StringComparison.Ordinal);
            // Relative links do not work in a package's README.
            Assert.DoesNotMatch(@"\]\((?!#|https://)[^)\s]+\)", readme);

            var repository = specification.Descendants().Single(element => element.Name.LocalName == "repository");
            Assert.Equal("git", (string?)repository.Attribute("type"));
            Assert.Matches(isClone ? "^[0-9a-f]{40}$" : "^$", (string?)repository.Attribute("commit") ?? "");
            Assert.DoesNotMatch("^(file:|/)", (string?)repository.Attribute("url") ?? "");

            using var symbols = ZipFile.OpenRead(Path.ChangeExtension(file, ".snupkg"));
            Assert.All(
                package.Entries.Where(entry => entry.Name.StartsWith("logbroker", StringComparison.OrdinalIgnoreCase)
                    && entry.Name.EndsWith(".dll", StringComparison.Ordinal)),
                entry => Assert.NotNull(symbols.GetEntry(Path.ChangeExtension(entry.FullName, ".pdb"))));
        });
    }

    [HeavyTheory]
    [InlineData("linux-x64/native/librocksdb.so")]
    [InlineData("linux-x64/native/librocksdb-musl.so")]
    [InlineData("linux-arm64/native/librocksdb.so")]
    [InlineData("osx-arm64/native/librocksdb.dylib")]
    [InlineData("osx-x64/native/librocksdb.dylib")]
    [InlineData("win-x64/native/rocksdb.dll")]
    public void The_tool_of_the_server_has_the_library_of_each_platform(string library)
    {
        using var package = Open("logbrokerd");
        Assert.NotNull(package.GetEntry("tools/net10.0/any/runtimes/" + library));
        using var dependencies = new StreamReader(package.GetEntry("tools/net10.0/any/logbrokerd.deps.json")!.Open());
        Assert.Contains(library, dependencies.ReadToEnd(), StringComparison.Ordinal);
    }

    [HeavyFact]
    public void The_tool_of_the_server_has_the_trimmed_RocksDbSharp()
    {
        using var package = Open("logbrokerd");
        using var assembly = new StreamReader(package.GetEntry("tools/net10.0/any/RocksDbSharp.dll")!.Open());
        Assert.DoesNotContain("rocksdb_backup", assembly.ReadToEnd(), StringComparison.Ordinal);
    }

    [HeavyFact]
    public void The_tool_package_is_portable()
    {
        using var package = Open("logbroker");

        // Its only native library is that of topic export, and every platform has one.
        ZipArchiveEntry[] native = [.. package.Entries.Where(entry =>
            entry.FullName.Contains(".so", StringComparison.Ordinal) || entry.FullName.Contains("/native/", StringComparison.Ordinal))];
        Assert.All(native, entry => Assert.StartsWith("ParquetSharpNative.", entry.Name, StringComparison.Ordinal));
        Assert.Equal(
            ["linux-arm64", "linux-x64", "osx-arm64", "osx-x64", "win-arm64", "win-x64"],
            native.Select(entry => entry.FullName.Split('/')[^3]).Order(StringComparer.Ordinal));
        Assert.Contains(package.Entries, entry => entry.FullName.EndsWith("/logbroker.dll", StringComparison.Ordinal));
        Assert.Contains("DotnetTool", Specification(package).ToString(), StringComparison.Ordinal);
    }

    [HeavyFact]
    public async Task A_new_project_with_only_the_packages_produces_and_consumes()
    {
        await using var broker = await RunningBroker.StartAsync(packages.Unpacked, packages.NewDirectory());
        var program = await File.ReadAllTextAsync(Path.Combine(RepositoryRoot.Path, "tests", "integration", "aot-smoke", "Program.cs"));
        var directory = await BuildAsync("app", "LogBroker.Client", program);

        var ran = await Command.RunAsync("dotnet", [Path.Combine("out", "App.dll"), broker.Server], directory, Deadline);
        ran.MustSucceed();
        Assert.Contains("PASS", ran.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("FAIL", ran.Output, StringComparison.Ordinal);
    }

    /// <summary>The package contains the broker, and brings the RocksDB library for one platform.</summary>
    [HeavyFact]
    public async Task A_new_project_runs_the_broker_inside_itself_in_memory_and_on_disk()
    {
        var directory = await BuildAsync(
            "inside",
            "LogBroker.Testing",
            """
            using LogBroker.Client;
            using LogBroker.Testing;

            foreach (var inMemory in new[] { true, false })
            {
                await using var broker = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { InMemory = inMemory });
                await using var client = broker.CreateClient();
                await client.Topics.EnsureAsync("orders", topic => topic.Partitions = 1);
                await using var producer = client.CreateProducer<string, string>("orders");
                await producer.ProduceAsync("customer-7", "two coffees");
                await foreach (var record in client.ReadAsync<string, string>("orders", Position.Start, until: Position.End))
                {
                    Console.WriteLine($"{record.Offset} {record.Key}: {record.Value}");
                }
            }
            """);
        Assert.Single(Directory.GetFiles(Path.Combine(directory, "out"), "*rocksdb*", SearchOption.AllDirectories));
        var ours = new EnumerationOptions { MatchCasing = MatchCasing.CaseInsensitive };
        Assert.Empty(Directory.GetFiles(Path.Combine(directory, "out"), "logbroker*.dll", ours).SelectMany(MissingReferences));
        var ran = await Command.RunAsync("dotnet", [Path.Combine("out", "App.dll")], directory, Deadline);
        Assert.Equal("0 customer-7: two coffees\n0 customer-7: two coffees\n", ran.MustSucceed().Output);
    }

    [HeavyFact]
    public async Task Both_tools_install_pass_the_smoke_test_and_find_each_other()
    {
        var (tools, directory) = (packages.NewDirectory(), packages.NewDirectory());
        foreach (string tool in (string[])["logbrokerd", "logbroker"])
        {
            await Command.OutputAsync(
                "dotnet", "tool", "install", tool, "--version", packages.Version, "--tool-path", tools, "--source", packages.Feed);
        }

        await MainJob.DoAsync(tools, directory);

        Task<Command> Run(params string[] args) => Command.RunAsync(Path.Combine(tools, "logbroker"), args, directory, Deadline);
        Assert.Contains(packages.Version, (await Run("version")).MustSucceed().Output, StringComparison.Ordinal);
        try
        {
            Command up = await Run("dev", "up", "--nodes", "1", "--dir", "dev", "--timeout", "2m");
            Assert.Contains(Path.Combine(tools, "logbrokerd"), up.MustSucceed().Error, StringComparison.Ordinal);
        }
        finally
        {
            await Run("dev", "down", "--wipe", "--dir", "dev");
        }
    }

    /// <summary>Each page worked alone, but after the README's steps the tour had no server to start and only one partition.</summary>
    [HeavyFact]
    public async Task The_readme_and_the_tour_work_as_typed()
    {
        Command isolated = await Command.RunAsync("unshare", "--map-root-user", "--net", "ip", "link", "set", "lo", "up");
        Assert.SkipUnless(isolated.ExitCode == 0, "needs network namespaces and ip");
        (await Command.RunAsync(Command.InRepository("tests/integration/smoke/first-hour.sh"), [packages.Feed], packages.Root, Deadline))
            .MustSucceed();
    }

    /// <summary>The assemblies that one of ours refers to, and that neither its directory nor the frameworks have.</summary>
    private static IEnumerable<string> MissingReferences(string file)
    {
        var runtime = new DirectoryInfo(RuntimeEnvironment.GetRuntimeDirectory());
        string web = Path.Combine(runtime.Parent!.Parent!.FullName, "Microsoft.AspNetCore.App", runtime.Name);
        string[] places = [Path.GetDirectoryName(file)!, runtime.FullName, web];
        using var assembly = new PEReader(File.OpenRead(file));
        MetadataReader metadata = assembly.GetMetadataReader();
        return [.. metadata.AssemblyReferences
            .Select(reference => metadata.GetString(metadata.GetAssemblyReference(reference).Name))
            .Where(name => !places.Any(place => File.Exists(Path.Combine(place, name + ".dll"))))];
    }

    /// <summary>Builds a program that references only one of the packages. Returns its directory, with the output in <c>out</c>.</summary>
    private async Task<string> BuildAsync(string name, string package, string program)
    {
        var directory = Directory.CreateDirectory(Path.Combine(packages.Root, name)).FullName;
        await File.WriteAllTextAsync(Path.Combine(directory, "Program.cs"), program);
        await File.WriteAllTextAsync(
            Path.Combine(directory, "App.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net10.0</TargetFramework>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
                <NuGetAudit>false</NuGetAudit>
                <RestorePackagesPath>{Path.Combine(packages.Root, "restored")}</RestorePackagesPath>
                <RestoreFallbackFolders>{PackageCache()}</RestoreFallbackFolders>
              </PropertyGroup>
              <ItemGroup>
                <PackageReference Include="{package}" Version="{packages.Version}" />
              </ItemGroup>
            </Project>
            """);
        var built = await Command.RunAsync("dotnet", ["build", "-c", "Release", "-o", "out"], directory, Deadline);
        built.MustSucceed();
        Assert.Contains("0 Warning(s)", built.Output, StringComparison.Ordinal);
        return directory;
    }

    private static string PackageCache()
    {
        var folder = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        return Directory.Exists(folder) ? folder : "";
    }

    private static string Text(XDocument specification, string name) =>
        specification.Descendants().Single(element => element.Name.LocalName == name).Value;

    private static XDocument Specification(ZipArchive package)
    {
        using var stream = package.Entries.Single(entry => entry.FullName.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
        return XDocument.Load(stream);
    }

    private ZipArchive Open(string id) => ZipFile.OpenRead(Path.Combine(packages.Feed, $"{id}.{packages.Version}.nupkg"));
}
