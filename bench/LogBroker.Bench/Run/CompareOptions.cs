using System.CommandLine;
using System.Globalization;
using LogBroker.Bench.Machine;

namespace LogBroker.Bench.Run;

/// <summary>The options of <c>compare</c> on the command line.</summary>
internal sealed class CompareOptions
{
    private const int RoundsMax = 100;
    private const int SecondsMax = 3600;

    private readonly Option<bool> _quick = Switch("--quick", "Three scenarios, one short round: about 3 minutes.");
    private readonly Option<bool> _full = Switch("--full", "The published workloads, in three rounds.");
    private readonly Option<string?> _resume = new("--resume")
    {
        HelpName = "FILE",
        Description = "Runs what this result file lacks, or the newest one in artifacts/bench.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _kafkaHome = Text("--kafka-home", "DIR", "An unpacked Kafka, 4.2 or later.");
    private readonly Option<string?> _kgoBench = Text("--kgo-bench", "FILE", "The load program with franz-go.");
    private readonly Option<string?> _logBrokerCluster = Text("--logbroker-cluster", "HOST:PORT,…", "A running LogBroker's Kafka port.");
    private readonly Option<string?> _kafkaCluster = Text("--kafka-cluster", "HOST:PORT,…", "A running Kafka.");
    private readonly Option<string?> _workloads = Text("--workloads", "ID,…", "Only these; 'list' names them.");
    private readonly Option<string?> _scenarios = Text("--scenarios", "ID,…", "Only these; 'list' names them.");
    private readonly Option<string?> _systems = Text("--systems", "NAME,…", "Only these, such as logbroker.");
    private readonly Option<string?> _rounds = Text("--rounds", "N", "How often each scenario is run.");
    private readonly Option<string?> _seconds = Text("--seconds", "N", "The measured part.");
    private readonly Option<string?> _warmupSeconds = Text("--warmup-seconds", "N", "The part before it.");
    private readonly Option<string?> _logBrokerServer = Text("--logbroker-server", "FILE", "Another build of LogBroker's server.");
    private readonly Option<string?> _dataDirectory = Text("--data-dir", "DIR", "The disk to measure on (default: that of /tmp).");
    private readonly Option<string?> _cloudDirectory = Text("--cloud-dir", "DIR", "A mounted model of a cloud volume, as a second disk.");
    private readonly Option<string?> _out = Text("--out", "FILE", "The result file (default: in artifacts/bench).");
    private readonly Option<bool> _keepData = Switch("--keep-data", "Starts a cold broker for each run, and keeps its data.");

    /// <summary>Where results go unless <c>--out</c> is given.</summary>
    public static string ResultDirectory => Path.Combine(Checkout.Root ?? Environment.CurrentDirectory, "artifacts", "bench");

    /// <summary>All, in the order of the help.</summary>
    public IEnumerable<Option> All =>
    [
        _quick, _full, _resume, _kafkaHome, _kgoBench, _logBrokerCluster, _kafkaCluster, _workloads, _scenarios, _systems, _rounds,
        _seconds, _warmupSeconds, _logBrokerServer, _dataDirectory, _cloudDirectory, _out, _keepData,
    ];

    /// <summary>Reads them.</summary>
    /// <exception cref="UsageException">A value is invalid.</exception>
    public RunOptions Read(ParseResult parsed) => new()
    {
        Workloads = Names(parsed, _workloads),
        Scenarios = Names(parsed, _scenarios),
        Systems = Names(parsed, _systems),
        Rounds = Number(parsed, _rounds, 1, RoundsMax),
        Seconds = Number(parsed, _seconds, 1, SecondsMax),
        WarmupSeconds = Number(parsed, _warmupSeconds, 0, SecondsMax),
        Quick = parsed.GetValue(_quick),
        Full = parsed.GetValue(_full),
        KeepData = parsed.GetValue(_keepData),
        KafkaHome = Existing(parsed, _kafkaHome, Directory.Exists, "directory"),
        KgoBench = Existing(parsed, _kgoBench, File.Exists, "file"),
        LogBrokerServer = Existing(parsed, _logBrokerServer, File.Exists, "file"),
        LogBrokerCluster = Addresses(parsed, _logBrokerCluster),
        KafkaCluster = Addresses(parsed, _kafkaCluster),
        DataDirectory = Existing(parsed, _dataDirectory, Directory.Exists, "directory"),
        CloudDirectory = Existing(parsed, _cloudDirectory, Directory.Exists, "directory"),
        Out = parsed.GetValue(_out),
        Resume = parsed.GetResult(_resume) is null ? null : Existing(parsed, _resume, File.Exists, "file") ?? NewestResults(),
    };

    /// <summary>Reads what <see cref="RunOptions.ToArguments"/> wrote; paths are not in it.</summary>
    public RunOptions ReadStored(string arguments)
    {
        var command = new Command("compare");
        foreach (Option option in All)
        {
            command.Options.Add(option);
        }

        List<string> words = [.. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        foreach (int at in RunOptions.Places.Select(place => words.IndexOf(place)).Where(i => i >= 0).OrderDescending())
        {
            words.RemoveRange(at, 2);
        }

        ParseResult parsed = command.Parse(words);
        return parsed.Errors.Count > 0
            ? throw new UsageException($"--resume: the arguments in the file are not understood: {parsed.Errors[0].Message}")
            : Read(parsed);
    }

    private static Option<string?> Text(string name, string helpName, string description) =>
        new(name) { HelpName = helpName, Description = description };

    private static Option<bool> Switch(string name, string description) => new(name) { Description = description };

    private static string[]? Names(ParseResult parsed, Option<string?> option)
    {
        if (parsed.GetValue(option) is not { } text)
        {
            return null;
        }

        string[] names = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return names.Length > 0 ? names : throw new UsageException($"{option.Name}: '{text}' names nothing; give {option.HelpName}");
    }

    private static string? Addresses(ParseResult parsed, Option<string?> option)
    {
        if (Names(parsed, option) is not { } addresses)
        {
            return null;
        }

        foreach (string address in addresses)
        {
            int colon = address.LastIndexOf(':');
            if (colon < 1 || !ushort.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out _))
            {
                throw new UsageException($"{option.Name}: '{address}' is no HOST:PORT");
            }
        }

        return string.Join(',', addresses);
    }

    private static string NewestResults()
    {
        string[] files = Directory.Exists(ResultDirectory) ? Directory.GetFiles(ResultDirectory, "*.json") : [];
        return files.MaxBy(File.GetLastWriteTimeUtc)
            ?? throw new UsageException($"--resume: there are no results in {ResultDirectory}; name the file");
    }

    private static int? Number(ParseResult parsed, Option<string?> option, int min, int max)
    {
        if (parsed.GetValue(option) is not { } text)
        {
            return null;
        }

        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max
            ? number
            : throw new UsageException($"{option.Name}: '{text}' is no whole number from {min} to {max}");
    }

    private static string? Existing(ParseResult parsed, Option<string?> option, Func<string, bool> exists, string what) =>
        parsed.GetValue(option) is not { } path ? null
        : exists(path) ? Path.GetFullPath(path)
        : throw new UsageException($"{option.Name}: there is no {what} '{path}'");
}
