using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>What a command works with: its arguments, the host, and the values of the global options.</summary>
internal sealed class CommandContext
{
    private const string TimeoutVariable = "LOGBROKER_TIMEOUT";

    private OutputWriter? _output;
    private LogBrokerClientOptions? _connection;

    public CommandContext(CliHost host, ParseResult arguments, GlobalOptions globals)
    {
        Host = host;
        Arguments = arguments;
        Globals = globals;
        IsQuiet = arguments.GetValue(globals.Quiet);
        IsVerbose = arguments.GetValue(globals.Verbose);
        HasOutputFormat = arguments.GetValue(globals.Output) is not null;
        Format = arguments.GetValue(globals.Output) switch
        {
            "table" => OutputFormat.Table,
            "tsv" => OutputFormat.Tsv,
            "json" => OutputFormat.Json,
            "jsonl" => OutputFormat.Jsonl,
            "csv" => OutputFormat.Csv,
            _ => host.StdoutIsTerminal ? OutputFormat.Table : OutputFormat.Tsv,
        };
        Timeout = arguments.GetValue(globals.Timeout) is { } text ? DurationText.Parse(text, "--timeout")
            : FromEnvironment(globals.Timeout) is { } usual ? DurationText.Parse(usual, TimeoutVariable)
            : null;
        if (Format != OutputFormat.Csv)
        {
            Options.Refuse(arguments, [globals.Spreadsheet], "needs -o csv");
        }

        if (arguments.GetValue(globals.NoColor))
        {
            host.UsesColor = false;
        }
    }

    /// <summary>Streams and terminal.</summary>
    public CliHost Host { get; }

    /// <summary>The options that every command has.</summary>
    public GlobalOptions Globals { get; }

    /// <summary>The parsed command line.</summary>
    public ParseResult Arguments { get; }

    /// <summary>The shape of the output.</summary>
    public OutputFormat Format { get; }

    /// <summary>True when the user asked for a shape.</summary>
    public bool HasOutputFormat { get; }

    /// <summary>True when CSV must be safe to open in a spreadsheet.</summary>
    public bool IsForSpreadsheet => Arguments.GetValue(Globals.Spreadsheet);

    /// <summary>Nothing but data and errors.</summary>
    public bool IsQuiet { get; }

    /// <summary>More on stderr.</summary>
    public bool IsVerbose { get; }

    /// <summary>Whether the user lets us use colours.</summary>
    public bool WantsColor => !Arguments.GetValue(Globals.NoColor);

    /// <summary>What <c>--timeout</c> says, or null.</summary>
    public TimeSpan? Timeout { get; }

    /// <summary>True for the commands below <c>topic</c>.</summary>
    public bool IsAboutTopics => Arguments.CommandResult.Parent is CommandResult { Command.Name: "topic" };

    /// <summary>True for the commands below <c>cluster</c>.</summary>
    public bool IsAboutCluster => Arguments.CommandResult.Parent is CommandResult { Command.Name: "cluster" };

    /// <summary>Writes data.</summary>
    public OutputWriter Output => _output ??= OutputWriter.Create(Format, Host, IsForSpreadsheet);

    /// <summary>The brokers to ask first.</summary>
    public string Servers => Connection.Servers;

    /// <summary>Servers, TLS and credentials. Found when first needed, so that commands without a broker read no profile.</summary>
    public LogBrokerClientOptions Connection => _connection ??= ConnectionChoice.Make(this);

    /// <summary>What the environment says in place of an option that is not given, or null.</summary>
    public string? FromEnvironment(Option option)
    {
        string? text = option == Globals.Servers && Arguments.GetValue(Globals.Profile) is null ? Host.Environment("LOGBROKER_SERVERS")
            : option == Globals.Timeout ? Host.Environment(TimeoutVariable)
            : null;
        return string.IsNullOrWhiteSpace(text) ? null : text.Trim();
    }

    /// <summary>Uses these brokers from now on, without TLS and credentials, whatever options, environment and profile say.</summary>
    public void UseServers(string servers) => _connection = new LogBrokerClientOptions { Servers = servers };

    /// <summary>The same run, for calls to another cluster.</summary>
    public CommandContext For(LogBrokerClientOptions connection) => new(Host, Arguments, Globals) { _connection = connection };

    /// <summary>Makes a client; the caller disposes of it.</summary>
    /// <exception cref="CliException">The list of servers is none.</exception>
    public LogBrokerClient CreateClient() => CreateClient(Timeout ?? TimeSpan.FromSeconds(10));

    /// <summary>Makes a client whose calls take no longer than <paramref name="timeout"/>; the caller disposes of it.</summary>
    /// <exception cref="CliException">The list of servers is none.</exception>
    public LogBrokerClient CreateClient(TimeSpan timeout) => CreateClient(timeout, null);

    /// <summary>Makes a client for work that outlasts outages, and says so when one takes long; the caller disposes of it.</summary>
    /// <exception cref="CliException">The list of servers is none.</exception>
    public LogBrokerClient CreateLastingClient() => CreateClient(Timeout ?? TimeSpan.FromSeconds(10), new OutageNotice(this));

    /// <summary>Makes a client for asking each node once, which does not wait for long; the caller disposes of it.</summary>
    /// <exception cref="CliException">The list of servers is none.</exception>
    public LogBrokerClient CreateImpatientClient() =>
        CreateClient(Timeout is { } timeout && timeout < Host.NodePatience ? timeout : Host.NodePatience);

    private LogBrokerClient CreateClient(TimeSpan timeout, OutageNotice? notice) =>
        ConnectionChoice.Checked(() => new LogBrokerClient(Connection with
        {
            ClientId = "logbroker-cli",
            // Below the other, so that an unreachable broker is called that and not slow.
            ConnectTimeout = Timeout is null ? TimeSpan.FromSeconds(2) : timeout * 0.8,
            NodeConnectTimeout = Host.NodePatience,
            RequestTimeout = timeout,
            LoggerFactory = StderrLogger.Factory(Host, IsVerbose, notice),
            TimeProvider = Host.Time,
        }));

    /// <summary>The progress line that is shown, or null.</summary>
    public ProgressLine? Progress { get; set; }

    /// <summary>Says something on stderr, unless quiet.</summary>
    public void Note(string message)
    {
        if (!IsQuiet)
        {
            Progress?.Clear();
            Host.Stderr.WriteLine(message);
        }
    }

    /// <summary>Writes to stderr what went wrong and, unless quiet, what to do about it.</summary>
    public void Error(string message, string? hint)
    {
        Progress?.Clear();
        Host.Stderr.WriteLine("logbroker: " + message);
        if (hint is not null)
        {
            Note("hint: " + hint);
        }
    }

    /// <summary>Writes a list, and tells a person when it is empty.</summary>
    public void List(string name, OutputRecord[] records, string whenEmpty)
    {
        Output.List(name, records);
        if (records.Length == 0 && Format == OutputFormat.Table)
        {
            Note(whenEmpty);
        }
    }

    /// <summary>Writes the outcome of a change: as a document when a shape was asked for, else in words on stderr.</summary>
    public void Outcome(OutputRecord record, string words)
    {
        if (HasOutputFormat)
        {
            Output.Single(record);
        }
        else
        {
            Note(words);
        }
    }

    /// <summary>
    /// Asks before a change: <c>--yes</c> says yes, a person at a terminal is asked, everybody else is refused.
    /// </summary>
    /// <exception cref="CliException">The answer is no, or nobody can answer.</exception>
    public async Task ConfirmAsync(bool isYes, string question, CancellationToken ct)
    {
        if (isYes)
        {
            return;
        }

        if (!Host.StdinIsTerminal || !Host.StderrIsTerminal)
        {
            bool hasDryRun = Arguments.CommandResult.Command.Options.Any(o => o.Name == "--dry-run");
            throw CliException.Usage(
                "refused: this changes what is there, and there is no terminal to ask on",
                hasDryRun ? "add --yes, or --dry-run to look first" : "add --yes");
        }

        await Host.Stderr.WriteAsync(question + " [y/N] ");
        using var reader = new StreamReader(Host.Stdin, Encoding.UTF8, false, 64, leaveOpen: true);
        string answer = (await Task.Run(reader.ReadLine, ct).WaitAsync(ct))?.Trim() ?? "";
        if (!answer.Equals("y", StringComparison.OrdinalIgnoreCase) && !answer.Equals("yes", StringComparison.OrdinalIgnoreCase))
        {
            throw new CliException(ExitCode.Unexpected, "nothing was changed");
        }
    }
}
