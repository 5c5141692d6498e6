using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>Runs a <see cref="ConfluentLoad"/> as a process of its own. The topic must exist.</summary>
internal sealed class ConfluentProcess(KafkaBroker broker, string directory, IProcessStarter processes)
{
    public async Task<ClientResult> RunAsync(Scenario scenario, CancellationToken cancellationToken)
    {
        string scenarioFile = Path.Combine(directory, "scenario.json");
        await File.WriteAllTextAsync(scenarioFile, LoadJson.Write(scenario), cancellationToken);
        string[] connection =
            scenario.HasTls ? ["--servers", broker.Tls!.Servers, "--tls-ca", broker.Tls.AuthorityFile] : ["--servers", broker.Address];
        string[] load = ["load", "--confluent", "--topic", broker.Target.TopicPrefix, "--phase", "run"];
        FinishedProcess finished = await processes.RunAsync(
            LoadProgram.Executable, [.. load, .. connection, "--scenario-file", scenarioFile], cancellationToken: cancellationToken);
        return LoadJson.ReadLastLine<ClientResult>(finished.StandardOutput) with
        {
            CommandLine = $"LogBroker.Bench {string.Join(' ', load)} --scenario-file {scenario.Name}.json",
        };
    }
}
