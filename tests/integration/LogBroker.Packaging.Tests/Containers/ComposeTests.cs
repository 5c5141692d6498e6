using System.Text.Json.Nodes;

namespace LogBroker.Packaging.Tests;

/// <summary>Validates and resolves the compose files with Compose, then runs their services as a container engine would.</summary>
[Collection(PackagesDefinition.Name)]
public sealed class ComposeTests(PackagesFixture packages)
{
    [HeavyFact]
    public async Task One_node_is_healthy_serves_clients_and_keeps_its_records_in_the_volume()
    {
        Image image = await packages.ImageAsync();
        JsonNode service = (await ServicesOfAsync("compose.yaml"))["logbroker"]!;
        ContainerSpec spec = await SpecOfAsync(image, service);
        await using var network = await Network.CreateAsync(packages.NewDirectory());
        string host = await network.AddHostAsync();

        network.Name("logbroker", host);
        string other = await network.AddHostAsync();
        Container node = network.Start(host, spec);
        await node.WaitUntilReadyAsync();
        await UntilHealthyAsync(image, network, host, spec);
        await MainJob.DoAsync(args => network.RunAsync(other, spec.Client([.. args, "-s", "logbroker:7070"])));
        await AssertPublishedAsync(network, host, spec, service);
        await node.StopAsync();

        await network.Start(host, spec).WaitUntilReadyAsync();
        await MainJob.ReadAsync(args => network.RunAsync(host, spec.Client(args)));
    }

    [HeavyFact]
    public async Task Three_nodes_form_a_cluster_on_the_published_ports_and_survive_the_loss_of_one()
    {
        Image image = await packages.ImageAsync();
        JsonObject services = await ServicesOfAsync("compose.cluster.yaml");
        await using var network = await Network.CreateAsync(packages.NewDirectory());
        string host = await network.AddHostAsync();
        network.Name("cluster", host);
        string other = await network.AddHostAsync();
        ContainerSpec watcher = await SpecOfAsync(image, services["cluster"]!);
        Container watching = network.Start(host, watcher);
        string[] healthCheck = [.. services["cluster"]!["healthcheck"]!["test"]!.AsArray().GetValues<string>()];
        Assert.Equal("CMD", healthCheck[0]); // the image has no shell
        ContainerSpec watcherCheck = watcher with { Command = healthCheck[1..] };

        var nodes = new List<(ContainerSpec Spec, Container Container)>();
        foreach (JsonNode service in services.Where(service => service.Key != "cluster").Select(service => service.Value!))
        {
            Assert.Equal("service:cluster", (string?)service["network_mode"]);
            ContainerSpec spec = await SpecOfAsync(image, service);
            nodes.Add((spec, network.Start(host, spec)));
        }

        await Task.WhenAll(nodes.Select(node => node.Container.WaitUntilReadyAsync()));
        await watching.WaitForOutputAsync("healthy");
        await UntilHealthyAsync(image, network, host, nodes[2].Spec);
        await MainJob.DoAsync(args => network.RunAsync(other, watcher.Client([.. args, "-s", "cluster:7070"])));
        await Task.WhenAll(nodes.Select(node => AssertPublishedAsync(network, host, node.Spec, services["cluster"]!)));
        await nodes[0].Container.StopAsync();
        await MainJob.ReadAsync(args => network.RunAsync(host, watcher.Client(args)));
        (await network.RunAsync(host, watcherCheck)).MustSucceed();
    }

    /// <summary>Each published port leads to the listener that advertises it.</summary>
    private static async Task AssertPublishedAsync(Network network, string host, ContainerSpec node, JsonNode publisher)
    {
        var targets = publisher["ports"]!.AsArray().ToDictionary(port => $"{port!["published"]}", port => $"{port!["target"]}");
        string PortOf(string key) =>
            node.Environment.Last(v => v.StartsWith($"LOGBROKER__{key}=", StringComparison.Ordinal)).Split(':')[^1];
        Assert.Contains(PortOf("Listen__Http"), targets.Values);
        Assert.Contains(PortOf("Listen__Registry"), targets.Values);
        Assert.All(["Grpc", "Kafka"], api => Assert.Equal(PortOf("Listeners__" + api), targets[PortOf("Listeners__Advertised" + api)]));
        Command nodes = await network.RunAsync(host, node.Client(["cluster", "nodes", "-s", $"{host}:{PortOf("Listeners__Grpc")}"]));
        Assert.Contains("localhost:" + PortOf("Listeners__AdvertisedGrpc"), nodes.MustSucceed().Output, StringComparison.Ordinal);
    }

    private static Task UntilHealthyAsync(Image image, Network network, string host, ContainerSpec spec) => Wait.UntilAsync(
        async () => (await network.RunAsync(host, spec with { Command = image.ListIn("HEALTHCHECK") })).ExitCode == 0, Command.Deadline);

    private static async Task<JsonObject> ServicesOfAsync(string file)
    {
        Command config = await DeployTool.ComposeAsync("--file", Command.InRepository("deploy/" + file), "config", "--format", "json");
        Assert.Empty(config.MustSucceed().Error);
        return JsonNode.Parse(config.Output)!["services"]!.AsObject();
    }

    private async Task<ContainerSpec> SpecOfAsync(Image image, JsonNode service)
    {
        ContainerSpec spec = await image.SpecAsync(packages.NewDirectory());
        Assert.True((bool?)service["read_only"]);
        Assert.All(service["volumes"]?.AsArray() ?? [], volume => Assert.Equal(spec.Mounts[0].Path, (string?)volume!["target"]));
        // `up --wait` fails for a service whose health check is disabled (docker/compose#13522).
        Assert.Null(service["healthcheck"]?["disable"]);
        // There is no authentication, so any client that can connect has full access.
        Assert.All(service["ports"]?.AsArray() ?? [], port => Assert.Equal("127.0.0.1", (string?)port!["host_ip"]));
        return spec.With(service["environment"]!.AsObject().Select(variable => $"{variable.Key}={variable.Value}")) with
        {
            Command = service["entrypoint"] is JsonArray words ? [.. words.GetValues<string>()] : spec.Command,
        };
    }
}
