using System.Runtime.InteropServices;
using LogBroker.Bench.Features;
using LogBroker.Bench.Interfaces;
using LogBroker.Bench.Load;
using LogBroker.Bench.Publish;
using LogBroker.Bench.Queues;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;
using LogBroker.Bench.Systems.LogBroker;
using LogBroker.Bench.Systems.Warm;
using LogBroker.Bench.Transactions;

// The first signal stops everything cleanly; the second exits immediately, and the guard does the rest.
using var interrupted = new CancellationTokenSource();
void Interrupt(PosixSignalContext signal)
{
    if (!interrupted.IsCancellationRequested)
    {
        signal.Cancel = true;
        ThreadPool.QueueUserWorkItem(_ => interrupted.Cancel());
    }
}

using PosixSignalRegistration ctrlC = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
using PosixSignalRegistration terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
using PosixSignalRegistration hungUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Interrupt);

var host = new BenchHost
{
    Out = Console.Out,
    Error = Console.Error,
    Progress = ConsoleProgress.ForStandardOutput(),
    Systems = (options, warmBrokers) => [.. SystemsOf(options, warmBrokers)],
    Instruments = new MachineInstruments(),
    ReadResults = ResultFileJson.Read,
    WriteResults = ResultFileJson.Write,
    WriteReport = HtmlReport.Write,
    Summarize = file => ConsoleSummary.Write(StandardOutput.CreateConsole(), file),
    OtherCommands =
    [
        ReportCommand.Create(), PublishCommand.Create(), LoadCommand.Create(), AbortsCommand.Create(),
        IdleQueuesCommand.Create(), InterfacesCommand.Create(),
    ],
};
return await BenchApp.RunAsync(args, host, interrupted.Token);

static IEnumerable<IBenchedSystem> SystemsOf(RunOptions options, WarmBrokers warmBrokers)
{
    if (options.HasClusters)
    {
        var clients = new KafkaClients(options.KafkaHome, options.KgoBench);
        yield return new GivenCluster(Contender.Ours, options.LogBrokerCluster, clients, Console.Error);
        yield return new GivenCluster(Contender.Kafka, options.KafkaCluster, clients, Console.Error);
        yield break;
    }

    var ours = new LogBrokerSystem(options.LogBrokerServer, kafkaHome: options.KafkaHome, kgoBenchFile: options.KgoBench)
    {
        WarmBrokers = warmBrokers,
    };
    var programs = new FeaturePrograms(ours.ServerFile, options.KafkaHome);
    yield return new FeatureSystem(ours, programs);
    yield return new FeatureSystem(new KafkaSystem(options.KafkaHome, options.KgoBench) { WarmBrokers = warmBrokers }, programs);
}
