using System.Globalization;
using LogBroker.Chaos;

if (args is [MemberArguments.Command, ..])
{
    return await MemberProgram.RunAsync(args);
}

if (args is ["--storm", .. var storm])
{
    return await StormProgram.RunAsync(storm);
}

if (args is ["--membership", .. var membership])
{
    return await MembershipProgram.RunAsync(membership);
}

if (args is ["--sick-node", .. var sickNode])
{
    return await SickNodeProgram.RunAsync(sickNode);
}

if (args is [JobWorker.Command, var servers])
{
    return await JobWorker.RunAsync(servers);
}

if (args is ["--queues", .. var queues])
{
    return await QueueProgram.RunAsync(queues);
}

if (args is ["--archive", .. var archive])
{
    return await ArchiveProgram.RunAsync(archive);
}

if (args is ["--service", .. var service])
{
    return await ServiceProgram.RunAsync(service);
}

if (args is ["--soak", .. var soak])
{
    return await SoakProgram.RunAsync(soak);
}

const string Usage = """
    Breaks a cluster of three logbrokerd for a while, by a seed, and checks everything that clients saw. With --storm as the first word:
    the members of a consumer group. With --membership: nodes come and go, and partitions move. With --sick-node: clients must
    make progress while one node is sick. With --queues: the workers and nodes of a work queue are killed.
    With --archive: nodes and MinIO are killed, and the cluster is restored from its bucket. With --soak: all features for an hour,
    without growth. With --service: a hosted service behind a load balancer. --help after any of these says more.

      --seconds N      how long faults are made; default 600
      --seed N         what is broken, in which order; default: the time
      --report FILE    where the report goes, as Markdown; default: the output
      --history FILE   where the history goes, one entry a line
      --directory DIR  where logs and data lie; default: a temporary directory, removed at the end
      --network X      proxy (default), or namespaces, which need root
      --disks X        plain, or images, which need root; default: images for root
      --rate N         records per second of all writers together; default 400
      --only TEXT      only kinds of faults whose name has this part, such as "wiped" or "kill"
    """;

var command = new RunCommand(new Dictionary<string, string>
{
    ["--seconds"] = "600",
    ["--seed"] = (DateTime.UtcNow.Ticks % 1_000_000).ToString(CultureInfo.InvariantCulture),
    ["--report"] = "",
    ["--history"] = "",
    ["--directory"] = "",
    ["--network"] = "proxy",
    ["--disks"] = Environment.IsPrivilegedProcess ? "images" : "plain",
    ["--rate"] = "400",
    ["--only"] = "",
});
if (!command.TryRead(args, Usage))
{
    return 2;
}

if (!FaultSchedule.AllKinds.Any(kind => kind.Name.Contains(command["--only"], StringComparison.OrdinalIgnoreCase)))
{
    Console.Error.WriteLine($"no kind of fault has \"{command["--only"]}\" in its name; there are:");
    foreach (var kind in FaultSchedule.AllKinds)
    {
        Console.Error.WriteLine($"  {kind.Name}");
    }

    return 2;
}

if (command.Path("--directory") is { } directory)
{
    Directory.CreateDirectory(directory);
}

int rate = command.Number("--rate");
var settings = new RunSettings
{
    Seed = command.Number("--seed"),
    Time = TimeSpan.FromSeconds(command.Number("--seconds")),
    HasNamespaces = command["--network"] == "namespaces",
    Only = command["--only"],
    HistoryPath = command.Path("--history"),
    Scenario = new ScenarioSettings
    {
        Directory = command.Path("--directory"),
        HasImages = command["--disks"] == "images",
        HasSlowDisk = true,
        Partitions = 4,
        Readers = 3,
        Writers =
        [
            new WriterSettings(1, true, TimeSpan.FromSeconds(30), rate * 3 / 8),
            new WriterSettings(2, true, TimeSpan.FromSeconds(2), rate / 4),
            new WriterSettings(3, true, TimeSpan.FromSeconds(8), rate / 8),
            new WriterSettings(4, false, TimeSpan.FromSeconds(3), rate / 4),
        ],
    },
};
return await command.RunAsync(async stop =>
{
    var run = await ChaosRun.RunAsync(settings, Console.Error, stop);
    string[] said = ["--seconds", "--seed", "--network", "--disks", "--rate", "--only"];
    string words = string.Join(' ', said.Where(option => command[option].Length > 0).Select(option => $"{option} {command[option]}"));
    return (RunReport.Of(run, $"tests/integration/chaos/run.sh {words}"), run.Outcome.IsValid);
});
