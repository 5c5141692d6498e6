using System.Xml.Linq;

namespace LogBroker.Lint.Tests;

/// <summary>
/// The allowed references between projects. A new edge is a decision: change broker/ARCHITECTURE.md together with this table.
/// </summary>
public sealed class LayeringTests
{
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["LogBroker.Protocol"] = [],
        ["LogBroker.Protocol.Broker"] = ["LogBroker.Protocol"],
        ["LogBroker.Kafka"] = ["LogBroker.Protocol", "LogBroker.Kafka.Generator"],
        ["LogBroker.Kafka.Generator"] = [],
        ["LogBroker.Schemas"] = ["LogBroker.Protocol.Broker"],
        ["LogBroker.Rpc"] = [],
        ["LogBroker.Rpc.Server"] = ["LogBroker.Rpc"],
        ["LogBroker.Storage"] = ["LogBroker.Protocol.Broker"],
        ["LogBroker.Archive.S3"] = ["LogBroker.Storage"],
        ["LogBroker.Raft"] = ["LogBroker.Protocol"],
        ["LogBroker.Replication"] = ["LogBroker.Storage", "LogBroker.Raft", "LogBroker.Protocol"],
        ["LogBroker.Metadata"] = ["LogBroker.Replication", "LogBroker.Kafka"],
        ["LogBroker.Coordinators"] = ["LogBroker.Metadata"],
        ["LogBroker.Views"] = ["LogBroker.Metadata"],
        ["LogBroker.Queues"] = ["LogBroker.Coordinators"],
        ["LogBroker.Archive"] = ["LogBroker.Metadata"],
        ["LogBroker.Registry"] = ["LogBroker.Metadata", "LogBroker.Schemas"],
        ["LogBroker.Hosting"] = ["LogBroker.Archive"],
        ["LogBroker.Cluster"] = ["LogBroker.Hosting", "LogBroker.Queues", "LogBroker.Views"],
        ["LogBroker.Server.Configuration"] = ["LogBroker.Cluster", "LogBroker.Rpc.Server"],
        ["LogBroker.Server.Metrics"] = ["LogBroker.Server.Configuration"],
        ["LogBroker.Server.Security"] = ["LogBroker.Server.Metrics", "LogBroker.Registry"],
        ["LogBroker.Server.Listeners"] = ["LogBroker.Server.Security"],
        ["LogBroker.Server.Search"] = ["LogBroker.Server.Listeners", "LogBroker.Schemas"],
        ["LogBroker.Server.Peers"] = ["LogBroker.Server.Listeners"],
        ["LogBroker.Server.Kafka"] = ["LogBroker.Server.Listeners", "LogBroker.Kafka"],
        ["LogBroker.Server.GrpcApi"] = ["LogBroker.Server.Search", "LogBroker.Registry"],
        ["LogBroker.Server"] =
        [
            "LogBroker.Server.GrpcApi", "LogBroker.Server.Kafka", "LogBroker.Server.Peers", "LogBroker.HttpApi", "LogBroker.WebConsole",
            "LogBroker.Archive.S3",
        ],
        // A client like any other: it knows nothing of the broker that serves it.
        ["LogBroker.HttpApi"] = ["LogBroker.Client", "LogBroker.Inspection", "LogBroker.Protocol"],
        ["LogBroker.WebConsole"] = ["LogBroker.HttpApi", "LogBroker.Client", "LogBroker.Inspection", "LogBroker.Protocol"],
        ["LogBroker.Client"] = ["LogBroker.Protocol", "LogBroker.Rpc"],
        ["LogBroker.Inspection"] = ["LogBroker.Client", "LogBroker.Protocol", "LogBroker.Schemas"],
        ["LogBroker.Load"] = ["LogBroker.Client"],
        ["LogBroker.Mirror"] = ["LogBroker.Client", "LogBroker.Kafka", "LogBroker.Protocol.Broker"],
        // Archive.S3 for its client of S3.
        ["LogBroker.Export"] = ["LogBroker.Client", "LogBroker.Inspection", "LogBroker.Archive.S3"],
        // The broker in process, for tests of programs that use it: the one place in client/ that knows broker/.
        ["LogBroker.Testing"] =
        [
            "LogBroker.Server", "LogBroker.Cluster", "LogBroker.Storage", "LogBroker.Client", "LogBroker.Protocol",
        ],
        ["LogBroker.Client.Extensions"] = ["LogBroker.Client"],
        ["LogBroker.Client.ConfluentSerdes"] = ["LogBroker.Client"],
        ["LogBroker.Aspire.Hosting"] = [],
        // Archive for `storage recover`, which reads the metadata log offline, and lists the archive's store. Through it,
        // `cluster apply` checks a file with the metadata's own tables of keys.
        ["LogBroker.Cli"] =
        [
            "LogBroker.Client", "LogBroker.Inspection", "LogBroker.Mirror", "LogBroker.Archive", "LogBroker.Storage", "LogBroker.Protocol",
            "LogBroker.Archive.S3", "LogBroker.Load", "LogBroker.Export",
        ],
    };

    /// <summary>Packages of the layers that carry promises: pure, portable, or without ASP.NET.</summary>
    private static readonly Dictionary<string, string[]> AllowedPackages = new()
    {
        ["LogBroker.Protocol"] =
        [
            "Google.Protobuf", "Google.Api.CommonProtos", "Grpc.Tools", "K4os.Compression.LZ4", "Snappier", "ZstdSharp.Port",
        ],
        ["LogBroker.Protocol.Broker"] = ["Grpc.Tools"],
        ["LogBroker.Rpc"] = ["Google.Protobuf", "Google.Api.CommonProtos", "Microsoft.Extensions.Logging.Abstractions"],
        ["LogBroker.Kafka"] = [],
        ["LogBroker.Schemas"] = ["Google.Api.CommonProtos", "Google.Protobuf", "protobuf-net", "protobuf-net.Reflection"],
        ["LogBroker.Raft"] = [],
        ["LogBroker.Storage"] = ["Microsoft.Extensions.Logging.Abstractions", "RocksDB"],
        ["LogBroker.Replication"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["LogBroker.Metadata"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["LogBroker.Coordinators"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["LogBroker.Views"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["LogBroker.Queues"] = ["Microsoft.Extensions.Logging.Abstractions", "System.IO.Hashing"],
        ["LogBroker.Archive"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["LogBroker.Hosting"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["LogBroker.Cluster"] = ["Microsoft.Extensions.Logging.Abstractions"],
        ["LogBroker.Client"] = ["Google.Protobuf", "Microsoft.Extensions.Logging.Abstractions", "System.IO.Hashing"],
        ["LogBroker.Client.ConfluentSerdes"] = ["Confluent.Kafka", "Confluent.SchemaRegistry"],
        ["LogBroker.Client.Extensions"] =
        [
            "Microsoft.Extensions.Configuration.Abstractions", "Microsoft.Extensions.DependencyInjection.Abstractions",
            "Microsoft.Extensions.Diagnostics.HealthChecks", "Microsoft.Extensions.Hosting.Abstractions", "Microsoft.Extensions.Options",
            "OpenTelemetry.Api.ProviderBuilderExtensions",
        ],
    };

    public static TheoryData<string> ShippedProjects => [.. Allowed.Keys];

    [Fact]
    public void Every_shipped_project_is_in_the_table()
    {
        string[] shipped = [.. Projects().Select(p => Path.GetFileNameWithoutExtension(p)).Order()];
        Assert.Equal([.. Allowed.Keys.Order()], shipped);
    }

    [Theory]
    [MemberData(nameof(ShippedProjects))]
    public void References_only_what_its_layer_may(string project)
    {
        XDocument file = Load(project);
        IEnumerable<string> references = file.Descendants("ProjectReference")
            .Select(r => Path.GetFileNameWithoutExtension((string)r.Attribute("Include")!));
        Findings.None(references.Except(Allowed[project]));
    }

    [Theory]
    [MemberData(nameof(ShippedProjects))]
    public void Takes_only_the_packages_of_its_layer(string project)
    {
        if (!AllowedPackages.TryGetValue(project, out string[]? packages))
        {
            return;
        }

        XDocument file = Load(project);
        Findings.None(file.Descendants("PackageReference").Select(r => (string)r.Attribute("Include")!).Except(packages));
        Assert.Empty(file.Descendants("FrameworkReference"));
    }

    [Fact]
    public void Tests_and_benches_are_never_referenced_by_shipped_projects()
    {
        foreach (string project in Projects())
        {
            Assert.DoesNotContain(
                XDocument.Parse(Repository.Read(project)).Descendants("ProjectReference"),
                r => ((string)r.Attribute("Include")!).Contains("/tests/") || ((string)r.Attribute("Include")!).Contains("/bench/"));
        }
    }

    [Fact]
    public void Only_tests_see_the_internals_of_the_brokers_projects()
    {
        // The console shares the sessions and the JSON of the HTTP API.
        string[] shipped = [.. Allowed.Keys.Except(["LogBroker.WebConsole"]), "logbroker", "logbrokerd"];
        Findings.None(
            from project in Projects()
            where project.StartsWith("broker/", StringComparison.Ordinal)
            from friends in XDocument.Parse(Repository.Read(project)).Descendants("InternalsVisibleTo")
            from friend in ((string)friends.Attribute("Include")!).Split(';')
            where shipped.Contains(friend)
            select $"{project}: {friend} is a friend; make public what it needs");
    }

    [Fact]
    public void Raft_has_no_lock_and_no_async()
    {
        foreach (string path in Repository.SourceFiles.Where(f => f.StartsWith("broker/LogBroker.Raft/", StringComparison.Ordinal)))
        {
            string text = Repository.Read(path);
            Assert.False(text.Contains("lock (") || text.Contains("async ") || text.Contains("await "), path + " is not a pure machine");
        }
    }

    [Fact]
    public void Group_machine_is_pure()
    {
        string[] impure =
        [
            "lock (", "async ", "await ", "DateTime", "TimeProvider", "Stopwatch", "ILogger", "Random", "Environment.", "Guid.NewGuid",
            "System.Threading", "System.IO",
        ];
        const string Folder = "broker/LogBroker.Coordinators/ConsumerGroups/";
        string[] paths = [.. Repository.SourceFiles.Where(f => f.StartsWith(Folder, StringComparison.Ordinal))];
        Assert.NotEmpty(paths);
        foreach (string path in paths)
        {
            string text = Repository.Read(path);
            Findings.None(impure.Where(text.Contains).Select(word => $"{path}: {word} in a pure machine"));
        }
    }

    private static IEnumerable<string> Projects() => Repository.Files.Where(
        f => f.EndsWith(".csproj", StringComparison.Ordinal)
            && (f.StartsWith("broker/", StringComparison.Ordinal) || f.StartsWith("client/", StringComparison.Ordinal)
                || f.StartsWith("protos/", StringComparison.Ordinal)));

    private static XDocument Load(string project) =>
        XDocument.Parse(Repository.Read(Projects().Single(p => Path.GetFileNameWithoutExtension(p) == project)));
}
