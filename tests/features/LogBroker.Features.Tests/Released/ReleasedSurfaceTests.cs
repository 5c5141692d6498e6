using System.Reflection;
using Grpc.HealthCheck;
using LogBroker.Cli;
using LogBroker.Client;
using LogBroker.Client.Extensions;
using LogBroker.Protocol;
using LogBroker.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.Http;
using LogBroker.Server.Metrics;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using LogBroker.Server.Stopping;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Features.Tests.Released;

/// <summary>Released names that programs, scripts and dashboards depend on do not change; see <see cref="ReleasedList"/>.</summary>
public sealed class ReleasedSurfaceTests
{
    private static readonly Dictionary<string, Assembly> Packages = new()
    {
        ["LogBroker.Client"] = typeof(LogBrokerClient).Assembly,
        ["LogBroker.Client.ConfluentSerdes"] = Assembly.Load("LogBroker.Client.ConfluentSerdes"),
        ["LogBroker.Client.Extensions"] = typeof(LogBrokerHealth).Assembly,
        ["LogBroker.Protocol"] = typeof(Offset).Assembly,
        ["LogBroker.Testing"] = typeof(LogBrokerTestServer).Assembly,
    };

    /// <summary>The types of <c>LogBroker.Protocol</c> that the SDK's signatures need. All its other types are free to change.</summary>
    private static readonly Type[] ProtocolTypes =
    [
        typeof(ErrorCode), typeof(TopicPartition), typeof(RecordHeader), typeof(OffsetGap),
        typeof(AccessRule), typeof(AccessRuleFilter), typeof(AccessOperation), typeof(AccessResource), typeof(AccessPattern),
        typeof(AccessPermission), typeof(QuotaEntity), typeof(QuotaKeys),
        typeof(SchemaDefinition), typeof(SchemaFormat), typeof(SchemaMode), typeof(SchemaCompatibility), typeof(SchemaVersion),
        typeof(StoredSchema), typeof(ResolvedSchema), typeof(ReferencedSchema), typeof(SubjectReference), typeof(SubjectSettings),
        typeof(SubjectSummary),
    ];

    /// <summary>Names that are public only for the command line and the other packages.</summary>
    private static readonly string[] FreeNames = ["LogBroker.Client.ClientProfile", "LogBroker.Client.ProfileFile", " OnDisposing"];

    public static TheoryData<string> PackageNames => [.. Packages.Keys];

    [Fact]
    public void The_failure_names_each_removed_entry()
    {
        var failure = Assert.ThrowsAny<Xunit.Sdk.XunitException>(() => ReleasedList.IsKept("pages", ["GET /"]));
        Assert.Contains("GET /healthz/ready: text/plain", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(PackageNames))]
    public void The_released_public_API_of_each_package_is_kept(string package) =>
        ReleasedList.IsKept(package, PublicApi.Of(Packages[package]).Where(entry => IsPromised(package, entry)));

    [Fact]
    public void Released_proto_messages_and_services_are_kept() =>
        ReleasedList.IsKept("protos", ProtoFiles.Of([.. ProtoFiles.In(typeof(Offset).Assembly)]));

    [Fact]
    public void Released_field_numbers_between_nodes_and_on_disk_are_kept() => ReleasedList.IsKept("peer-fields", PeerFields.All());

    [Fact]
    public void The_field_numbers_of_every_message_between_nodes_and_on_disk_are_guarded()
    {
        var files = ProtoFiles.In(typeof(PeerFrameCodec).Assembly).ToList();
        Assert.NotEmpty(files);
        Assert.Empty(files.SelectMany(file => file.MessageTypes).Except(PeerFields.Messages()).Select(message => message.Name));
    }

    [Fact]
    public void Released_commands_and_options_are_kept()
    {
        var cli = new CommandTree().Root;
        var daemon = CommandLine.Tree();
        ReleasedList.IsKept(
            "commands",
            CommandLines.Of("logbroker", cli).Concat(CommandLines.Of("logbrokerd", daemon)),
            implied: CommandLines.InheritedOptions("logbroker", cli).Concat(CommandLines.InheritedOptions("logbrokerd", daemon)));
    }

    [Fact]
    public void Released_configuration_keys_and_defaults_are_kept() => ReleasedList.IsKept("configuration", ConfigurationKeys.All());

    [Fact]
    public async Task Released_metrics_and_labels_are_kept() =>
        ReleasedList.IsKept("metrics", await MetricNames.AfterWorkAsync(ServerTests.Cancellation));

    [Fact]
    public void Released_schema_registry_routes_are_kept()
    {
        Type table = Assembly.Load("LogBroker.Registry").GetType("LogBroker.Registry.RestRoutes", throwOnError: true)!;
        var routes = (object[])table.GetField("All", BindingFlags.NonPublic | BindingFlags.Static)!.GetValue(null)!;
        ReleasedList.IsKept(
            "registry", routes.Select(route => $"{Of(route, "Method")} /{string.Join('/', (string[])Of(route, "Segments"))}"));

        static object Of(object route, string property) => route.GetType().GetProperty(property)!.GetValue(route)!;
    }

    [Fact]
    public void Released_HTTP_record_routes_are_kept() => ReleasedList.IsKept(
        "http-records",
        HttpApi.HttpApiApplication.Routes.SelectMany(
            route => route.Parameters.Select(name => $"{route.Method} {route.Path}?{name}").Prepend($"{route.Method} {route.Path}")));

    [Fact]
    public async Task Released_HTTP_pages_are_kept()
    {
        var flags = new[] { new RawConfigValue("Listen:Http", "127.0.0.1:0", Server.Configuration.ConfigOrigin.Flag, "the test") };
        EffectiveConfig config = ConfigLoader.Load(null, new Dictionary<string, string>(), flags, out _)!;
        using var gate = new Authenticator(new SecurityOptions(), TimeProvider.System, NullLoggerFactory.Instance);
        await using var http = new HttpServer(BrokerOptions.From(config, null, out _)!, gate, NullLoggerFactory.Instance);
        using var collector = new MetricsCollector();
        ServerNode.AddPages(http, new NodeHealth(new HealthServiceImpl()), new MetricsPages(collector));
        await http.StartAsync();
        using var client = new HttpClient { BaseAddress = new Uri($"http://{http.BoundEndPoints[0]}") };
        string index = await client.GetStringAsync("/", ServerTests.Cancellation);
        var pages = new List<string>();
        foreach (string path in index.Split('\n').Where(line => line.StartsWith('/')).Append("/"))
        {
            using HttpResponseMessage response = await client.GetAsync(path, ServerTests.Cancellation);
            pages.Add($"GET {path}: {response.Content.Headers.ContentType}");
        }

        ReleasedList.IsKept("pages", pages);
    }

    private static bool IsPromised(string package, string entry) => package == "LogBroker.Protocol"
        ? ProtocolTypes.Any(type => entry.StartsWith(type.FullName + ":", StringComparison.Ordinal))
        : !FreeNames.Any(name => entry.Contains(name, StringComparison.Ordinal));
}
