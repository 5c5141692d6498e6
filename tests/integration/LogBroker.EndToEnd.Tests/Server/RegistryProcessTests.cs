using System.Text.RegularExpressions;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The schema registry in a real logbrokerd. Its API is tested in tests/features/LogBroker.Features.Tests/Registry.</summary>
public sealed partial class RegistryProcessTests
{
    private const string Parsers = @"(LogBroker\.Schemas|/Avro|protobuf-net[.\w]*)\.dll";
    private const string Registry = @"LogBroker\.Registry\.dll";

    private static readonly string[] Flags = ["--registry", "127.0.0.1:0"];

    [Fact]
    public async Task No_parser_is_loaded_until_a_request_brings_a_schema_even_if_schemas_are_stored()
    {
        using var directory = new TestDirectory();
        var schema = new SchemaDefinition(SchemaFormat.Avro, "\"long\"");
        await using (ServerProcess off = await ServerProcess.StartAsync(directory.File("data")))
        {
            await using var client = new LogBrokerClient(off.GrpcAddress);
            await client.Topics.EnsureAsync("t");
            Assert.DoesNotContain("registry", off.Ready.Fields.Keys);
            Assert.DoesNotMatch($"{Registry}|{Parsers}", MapsOf(off));
            await client.Schemas.RegisterAsync("s", schema);
            Assert.Matches(Parsers, MapsOf(off));
            await off.KillAsync();
        }

        await using ServerProcess on = await ServerProcess.StartAsync(directory.File("data"), Flags);
        Assert.DoesNotMatch($"{Registry}|{Parsers}", MapsOf(on));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Equal(schema.Text, await http.GetStringAsync($"http://{on.Ready.Fields["registry"]}/schemas/ids/1/schema"));
        Assert.Matches(Registry, MapsOf(on));
        Assert.Equal(0, await on.StopAsync());
    }

    [Fact]
    public async Task The_metrics_count_requests_errors_and_schemas()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(arguments: Flags);
        await using var client = new LogBrokerClient(server.GrpcAddress);
        await client.Schemas.RegisterAsync("a", new SchemaDefinition(SchemaFormat.Avro, "\"long\""));
        await client.Schemas.RegisterAsync("b", new SchemaDefinition(SchemaFormat.Avro, "\"long\""));
        await client.Schemas.RegisterAsync("c", new SchemaDefinition(SchemaFormat.Avro, "\"int\""));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.BaseAddress = new Uri($"http://{server.Ready.Fields["registry"]}");
        (await http.DeleteAsync("/subjects/c")).Dispose();
        (await http.DeleteAsync("/subjects/c?permanent=true")).Dispose();
        foreach (string path in (string[])["/schemas/ids/1", "/schemas/ids/2", "/no/such/route"])
        {
            (await http.GetAsync(path)).Dispose();
        }

        const string Errors = "logbroker_registry_errors_total";
        const string ById = "route=\"GET /schemas/ids/*\"";
        MetricsPage page = await MetricsPage.UntilAsync(server, page => page.Samples.Count(sample => sample.Name == Errors) == 2);
        Assert.Equal(2, page.Value("logbroker_registry_request_duration_seconds_count", ById));
        Assert.Equal(1, page.Value(Errors, $"{ById},code=\"40403\""));
        Assert.Equal(1, page.Value(Errors, "route=\"unknown\",code=\"404\""));
        Assert.Equal(1, page.Value("logbroker_registry_schemas"));
        Assert.InRange(page.Value("logbroker_registry_bytes"), 1, 10_000);
    }

    /// <summary>Each comment in the guide's shell blocks is a part of what the command before it prints.</summary>
    [Fact]
    public async Task The_commands_of_the_guide_print_what_it_shows()
    {
        await using ServerProcess server = await ServerProcess.StartAsync(arguments: Flags);
        string guide = await File.ReadAllTextAsync(Path.Combine(RepositoryRoot.Path, "docs", "guides", "schema-registry.md"));
        Assert.Contains("logbrokerd --registry 127.0.0.1:8081\n", guide, StringComparison.Ordinal);
        MatchCollection steps = Step().Matches(guide);
        Assert.Equal(guide.Split(["\ncurl ", "\nlogbroker "], StringSplitOptions.None).Length - 1, steps.Count);
        foreach (Match step in steps)
        {
            // The broker stands in for the old registry too, so the import finds every schema already there.
            string command = Regex.Replace(step.Groups[1].Value, "(localhost|old-registry):8081", server.Ready.Fields["registry"]);
            ProgramResult typed = await ProgramRun.RunAsync("bash", ["-c", "exec 2>&1\n" + command], new()
            {
                ["no_proxy"] = "127.0.0.1",
                ["PATH"] = $"{Path.GetDirectoryName(Cli.CliBroker.ProgramPath)}:{Environment.GetEnvironmentVariable("PATH")}",
                ["LOGBROKER_SERVERS"] = server.GrpcAddress,
                ["LOGBROKER_TIMEOUT"] = CliRun.Timeout,
            });
            Assert.Contains(step.Groups[2].Value, typed.Output, StringComparison.Ordinal);
        }
    }

    private static string MapsOf(ServerProcess server) => File.ReadAllText($"/proc/{server.ProcessId}/maps");

    [GeneratedRegex(@"^((?:curl|logbroker) (?s:.*?))^# (.*)$", RegexOptions.Multiline)]
    private static partial Regex Step();
}
