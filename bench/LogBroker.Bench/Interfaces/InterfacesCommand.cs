using System.CommandLine;
using System.Diagnostics;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Processes;
using LogBroker.Bench.Run;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Interfaces;

/// <summary>The command <c>interfaces</c>: times every feature through every interface, on a node of its own.</summary>
internal static class InterfacesCommand
{
    private const int RecordsMin = 10_000;

    private static readonly TimeSpan WarmUp = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan Measured = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StepLimit = TimeSpan.FromMinutes(3);

    public static Command Create()
    {
        var rows = new Option<string[]>("--rows")
        {
            Description = "Only the operations whose name contains one of these texts, and their siblings.",
            AllowMultipleArgumentsPerToken = true,
        };
        var records = new Option<int>("--records") { Description = "The records in bulk.", DefaultValueFactory = _ => 200_000 };
        var server = new Option<string>("--server") { Description = "Another logbrokerd.", DefaultValueFactory = _ => Built("logbrokerd") };
        var cli = new Option<string>("--cli") { Description = "Another logbroker.", DefaultValueFactory = _ => Built("logbroker") };
        var command = new Command("interfaces", "Times every feature through every interface.") { rows, records, server, cli };
        command.SetAction(async (parsed, cancellation) =>
        {
            if (parsed.GetValue(records) < RecordsMin)
            {
                throw new UsageException($"--records is {parsed.GetValue(records)}; it must be at least {RecordsMin}");
            }

            await using var processes = new ProcessStarter();
            using var work = new WorkDirectory(Path.GetTempPath(), isKept: false, processes.Guard);
            await using Node node = await Node.StartAsync(
                Existing(parsed.GetRequiredValue(server)), Existing(parsed.GetRequiredValue(cli)), work.FullName, processes, cancellation);
            Operation[] chosen = Choose(AllOf(node, new Samples(node, parsed.GetValue(records))), parsed.GetValue(rows) ?? []);
            try
            {
                return await RunAsync(node, chosen, parsed.InvocationConfiguration, cancellation);
            }
            catch (TimeoutException e)
            {
                // It may still be running, and would distort the others.
                throw new BenchException($"the next operation did not end within {StepLimit.TotalMinutes} minutes", e);
            }
        });
        return command;
    }

    internal static Operation[] Choose(Operation[] all, string[] texts)
    {
        if (texts.FirstOrDefault(text => !all.Any(operation => operation.Name.Contains(text))) is { } unknown)
        {
            throw new UsageException($"no operation has '{unknown}' in its name; there are: {string.Join("; ", all.Select(o => o.Name))}");
        }

        Operation[] named = [.. all.Where(operation => texts.Length == 0 || texts.Any(operation.Name.Contains))];
        return [.. all.Where(operation => named.Contains(operation) || named.Any(other => other.Sibling == operation.Name))];
    }

    /// <summary>Administration is last, because its many topics and groups would burden the others.</summary>
    private static Operation[] AllOf(Node node, Samples samples) =>
    [
        .. new Writing(node, samples).All(),
        .. new Reading(node, samples).All(),
        .. new Collecting(node, samples).All(),
        .. new Searching(node, samples).All(),
        .. new Schemas(node, samples).All(),
        .. new Tables(node, samples).All(),
        .. new Groups(node, samples).All(),
        .. new Transacting(node, samples).All(),
        .. new Queueing(node, samples).All(),
        .. new Copying(node, samples).All(),
        .. new Administration(node, samples).All(),
        .. new ClusterFile(node, samples).All(),
    ];

    private static async Task<int> RunAsync(Node node, Operation[] operations, InvocationConfiguration io, CancellationToken cancellation)
    {
        var start = new Query("start", 1) { [Interface.Cli] = () => node.Cli.LinesAsync("cluster nodes") };
        await RepeatAsync(start, Interface.Cli, WarmUp).WaitAsync(StepLimit, cancellation);
        var table = new InterfaceTable(await MedianAsync(start, Interface.Cli).WaitAsync(StepLimit, cancellation));
        int exitCode = BenchApp.Succeeded;
        foreach (Operation operation in operations)
        {
            await operation.Setup().WaitAsync(StepLimit, cancellation);
            foreach (Interface through in operation.Interfaces)
            {
                try
                {
                    TimeSpan time = await MedianAsync(operation, through).WaitAsync(StepLimit, cancellation);
                    table.Add(operation, through, time);
                    io.Error.WriteLine($"{operation.Name}, {through}: {InterfaceTable.Number(time.TotalMilliseconds)} ms");
                }
                catch (Exception e) when (e is not TimeoutException && !cancellation.IsCancellationRequested)
                {
                    io.Error.WriteLine($"{operation.Name}, {through}: failed: {e.Message}");
                    exitCode = BenchApp.SomeFailed;
                }
            }
        }

        io.Output.Write(table.Format(operations));
        return exitCode;
    }

    private static async Task<TimeSpan> MedianAsync(Operation operation, Interface through)
    {
        // Each run of the CLI is a new process, which cannot be warmed up.
        if (through != Interface.Cli)
        {
            await RepeatAsync(operation, through, WarmUp);
        }

        List<TimeSpan> times = await RepeatAsync(operation, through, Measured);
        times.Sort();
        return times[(times.Count - 1) / 2];
    }

    private static async Task<List<TimeSpan>> RepeatAsync(Operation operation, Interface through, TimeSpan duration)
    {
        List<TimeSpan> times = [];
        long start = Stopwatch.GetTimestamp();
        do
        {
            times.Add(await operation.TimeAsync(through));
        }
        while (Stopwatch.GetElapsedTime(start) < duration);

        return times;
    }

    private static string Built(string program) => Path.Combine(Checkout.Root ?? ".", "artifacts/packages/programs", program);

    private static string Existing(string program) => File.Exists(program)
        ? Path.GetFullPath(program)
        : throw new UsageException($"{program} does not exist; publish it with `packaging/build.sh programs`");
}
