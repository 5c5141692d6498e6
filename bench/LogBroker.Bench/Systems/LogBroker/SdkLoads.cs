using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Client;

namespace LogBroker.Bench.Systems.LogBroker;

/// <summary>The loads through the SDK, each a process of its own, with their files in <paramref name="directory"/>.</summary>
internal sealed class SdkLoads(string servers, string topic, string directory, IProcessStarter processes)
{
    public static string Configuration(Scenario scenario)
    {
        string shown = LoadTarget.TopicConfigText(scenario);
        string cluster = scenario.Nodes == 1 ? "" : $"{scenario.Nodes} nodes, {scenario.Replicas} replicas; ";
        return cluster + FormattableString.Invariant(
            $"topic: {shown}, {scenario.Partitions} partitions; producer: batch {scenario.BatchBytesMax} B, linger ")
            + FormattableString.Invariant(
                $"{scenario.Linger.TotalMilliseconds} ms, in flight {scenario.InFlightBytesMax} B; all else default");
    }

    /// <summary>Creates the topic, and writes the preload if there is one.</summary>
    public async Task<ClientResult?> PrepareAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        await CreateTopicAsync(scenario, cancellationToken);
        return scenario.IsPreloaded ? await LoadAsync<ClientResult>(LoadPhase.Prepare, scenario, null, cancellationToken) : null;
    }

    public async Task<ClientResult> RunAsync(LoadPhase phase, Scenario scenario, CancellationToken cancellationToken)
    {
        ClientResult result = await LoadAsync<ClientResult>(phase, scenario, null, cancellationToken);
        return result with
        {
            CommandLine = $"LogBroker.Bench load --topic {topic} --scenario-file {scenario.Name}.json --phase {NameOf(phase)}",
        };
    }

    public async Task<VerifyResult?> VerifyAsync(Scenario scenario, ClientResult written, CancellationToken cancellationToken)
    {
        string expected = Path.Combine(directory, "expected.json");
        await File.WriteAllTextAsync(expected, LoadJson.Write(written), cancellationToken);
        return await LoadAsync<VerifyResult>(LoadPhase.Verify, scenario, expected, cancellationToken);
    }

    private static string NameOf(LoadPhase phase) => phase.ToString().ToLowerInvariant();

    private async Task CreateTopicAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        await using var client = new LogBrokerClient(servers);
        try
        {
            await client.Topics.CreateAsync(
                topic,
                options =>
                {
                    options.Partitions = scenario.Partitions;
                    options.ReplicationFactor = scenario.Replicas;
                    foreach ((string key, string value) in LoadTarget.TopicConfig(scenario.Class))
                    {
                        options.Config[key] = value;
                    }
                },
                cancellationToken: cancellationToken);
        }
        catch (LogBrokerException e)
        {
            throw new BenchException($"{scenario.Name}: the topic could not be created: {e.Message}", e);
        }
    }

    private async Task<T> LoadAsync<T>(
        LoadPhase phase, Scenario scenario, string? expectedFile, CancellationToken cancellationToken)
    {
        List<string> arguments = await ArgumentsAsync(phase, scenario, cancellationToken);
        if (expectedFile is not null)
        {
            arguments.AddRange(["--expect-file", expectedFile]);
        }

        FinishedProcess finished = await processes.RunAsync(LoadProgram.Executable, arguments, cancellationToken: cancellationToken);
        return LoadJson.ReadLastLine<T>(finished.StandardOutput);
    }

    private async Task<List<string>> ArgumentsAsync(LoadPhase phase, Scenario scenario, CancellationToken cancellationToken)
    {
        string scenarioFile = Path.Combine(directory, "scenario.json");
        await File.WriteAllTextAsync(scenarioFile, LoadJson.Write(scenario), cancellationToken);
        return
        [
            "load", "--servers", servers, "--topic", topic, "--scenario-file", scenarioFile,
            "--phase", NameOf(phase),
        ];
    }
}
