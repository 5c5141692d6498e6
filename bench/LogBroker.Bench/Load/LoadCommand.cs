using System.CommandLine;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Client;

namespace LogBroker.Bench.Load;

/// <summary>
/// The command <c>load</c>, which the harness starts as a process of its own. Its last line on standard output is JSON: a
/// <see cref="ClientResult"/>, or a <see cref="VerifyResult"/> of the phase <c>verify</c>. Exit code 1 says why on standard error.
/// </summary>
public static class LoadCommand
{
    /// <summary>The command, to be added to the root.</summary>
    public static Command Create()
    {
        var servers = new Option<string>("--servers") { Description = "HOST:PORT of the broker", Required = true };
        var topic = new Option<string>("--topic") { Description = "The topic, which exists", Required = true };
        var scenario = new Option<FileInfo>("--scenario-file") { Description = "A scenario as JSON", Required = true };
        var phase = new Option<LoadPhase>("--phase") { Description = "prepare, run or verify", Required = true };
        var expected = new Option<FileInfo?>("--expect-file") { Description = "What was acknowledged, the JSON of a result; for verify" };
        var confluent = new Option<bool>("--confluent") { Description = "Runs the load with Confluent.Kafka, and not with the SDK" };
        var authority = new Option<string?>("--tls-ca") { Description = "The CA of the brokers' certificates; for --confluent" };
        var command = new Command("load", "Runs one load against a broker and prints one line of JSON; used by compare.")
        {
            servers, topic, scenario, phase, expected, confluent, authority,
        };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            try
            {
                string scenarioFile = parsed.GetValue(scenario)!.FullName;
                var read = LoadJson.Read<Scenario>(await File.ReadAllTextAsync(scenarioFile, cancellationToken));
                var target = new LoadTarget(parsed.GetValue(servers)!, parsed.GetValue(topic)!, read);
                FileInfo? expectedFile = parsed.GetValue(expected);
                ConfluentLoad? other = parsed.GetValue(confluent) ? new ConfluentLoad(target, parsed.GetValue(authority)) : null;

                Console.WriteLine(await RunAsync(target, parsed.GetValue(phase), expectedFile, other, cancellationToken));
                return 0;
            }
            catch (Exception e) when (e is BenchException or LogBrokerException or IOException or OperationCanceledException)
            {
                await Console.Error.WriteLineAsync(e.Message);
                return 1;
            }
        });
        return command;
    }

    private static async Task<string> RunAsync(
        LoadTarget target, LoadPhase phase, FileInfo? expectedFile, ConfluentLoad? confluent, CancellationToken cancellationToken)
    {
        // Loops that never wait would otherwise leave no thread to the SDK at the start.
        ThreadPool.GetMinThreads(out int workers, out int ports);
        ThreadPool.SetMinThreads(Math.Max(workers, target.Scenario.Producers + target.Scenario.Consumers + 4), ports);
        switch (phase)
        {
            case LoadPhase.Prepare:
                return LoadJson.Write(await LoadProgram.PrepareAsync(target, cancellationToken));
            case LoadPhase.Verify:
                ClientResult? written = expectedFile is null
                    ? null
                    : LoadJson.Read<ClientResult>(await File.ReadAllTextAsync(expectedFile.FullName, cancellationToken));
                return LoadJson.Write(await VerifyLoad.RunAsync(target, written, cancellationToken));
            default:
                long allocatedBefore = GC.GetTotalAllocatedBytes(precise: true);
                ClientResult result = confluent?.Run(cancellationToken) ?? await LoadProgram.RunAsync(target, cancellationToken);
                long allocated = GC.GetTotalAllocatedBytes(precise: true) - allocatedBefore;
                return LoadJson.Write(target.Scenario.ComparesClients ? WithAllocations(result, allocated, target.Scenario) : result);
        }
    }

    private static ClientResult WithAllocations(ClientResult result, long allocatedBytes, Scenario scenario)
    {
        long? recordsRead = result.Consumed?.Records + (result.WarmupBytesConsumed / scenario.ValueBytes);
        return result with { AllocatedBytesPerRecord = (double)allocatedBytes / (result.RecordsAcknowledged ?? recordsRead) };
    }
}
