using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems;
using LogBroker.Client;

namespace LogBroker.Bench.Load;

/// <summary>A group member in a separate process, so that it can be killed.</summary>
internal sealed class MemberProcess : IDisposable
{
    /// <summary>What it prints at its first record.</summary>
    private const string Reading = "reading";

    private readonly Process _process;
    private int _isReading;

    private MemberProcess(Process process) => _process = process;

    /// <summary>True once it has received a record.</summary>
    public bool IsReading => Volatile.Read(ref _isReading) != 0;

    /// <summary>Starts this program once more, as a member of the first group.</summary>
    /// <exception cref="BenchException">It cannot be started.</exception>
    public static MemberProcess Start(LoadTarget target)
    {
        string file = Environment.ProcessPath ?? throw new BenchException("this program does not know its own file");
        string scenarioFile = target.ScenarioFile ?? throw new BenchException("the scenario has no file that a member could read");
        var start = new ProcessStartInfo(
            file,
            [
                "load", "--servers", target.Servers, "--topic", target.Topic, "--scenario-file", scenarioFile,
                "--phase", LoadPhase.Member.ToString().ToLowerInvariant(),
            ])
        {
            RedirectStandardOutput = true,
        };
        Process process = Process.Start(start) ?? throw new BenchException($"{file} cannot be started");
        var member = new MemberProcess(process);
        process.OutputDataReceived += (_, line) =>
        {
            if (line.Data == Reading)
            {
                Volatile.Write(ref member._isReading, 1);
            }
        };
        process.BeginOutputReadLine();
        return member;
    }

    /// <summary>The member process's main loop: reads until it is killed.</summary>
    public static async Task RunAsync(LoadTarget target, CancellationToken cancellationToken)
    {
        await using LogBrokerClient client = target.Connect();
        await using Consumer consumer = client.CreateConsumer(new ConsumerOptions
        {
            GroupId = target.GroupName(0),
            Topics = [target.Topic],
            SessionTimeout = GroupScenarios.SessionTimeout,
        });
        bool isFirst = true;
        await foreach (ConsumedRecord _ in consumer.ConsumeAsync(cancellationToken))
        {
            if (isFirst)
            {
                Console.WriteLine(Reading);
                isFirst = false;
            }
        }
    }

    /// <summary>SIGKILL.</summary>
    public void Kill() => _process.Kill();

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
        }

        _process.WaitForExit();
        _process.Dispose();
    }
}
