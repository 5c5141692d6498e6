using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The context of a running command: its arguments, the host, and the values of the global options.</summary>
internal sealed class CommandContext
{
    private const string TimeoutVariable = "LOGBROKER_TIMEOUT";

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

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
        Timeout = arguments.GetValue(globals.Timeout) is { } text ? DurationText.Parse(text, globals.Timeout.Name)
            : FromEnvironment(globals.Timeout) is { } variable ? DurationText.Parse(variable, TimeoutVariable)
            : null;
        if (Format != OutputFormat.Csv)
        {
            Options.RejectIfGiven(arguments, [globals.Spreadsheet], "needs -o csv");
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

    public OutputFormat Format { get; }

    /// <summary>True if the user chose an output format.</summary>
    public bool HasOutputFormat { get; }

    /// <summary>True when CSV must be safe to open in a spreadsheet.</summary>
    public bool IsForSpreadsheet => Arguments.GetValue(Globals.Spreadsheet);

    /// <summary>True if only data and errors are written.</summary>
    public bool IsQuiet { get; }

    public bool IsVerbose { get; }

    /// <summary>False with <c>--no-color</c>.</summary>
    public bool WantsColor => !Arguments.GetValue(Globals.NoColor);

    /// <summary>The value of <c>--timeout</c> or its environment variable, or null.</summary>
    public TimeSpan? Timeout { get; }

    /// <summary>How long a request may take: <see cref="Timeout"/>, or its default.</summary>
    public TimeSpan RequestTimeout => Timeout ?? DefaultTimeout;

    /// <summary>True for the commands below <c>topic</c>.</summary>
    public bool IsTopicCommand => Arguments.CommandResult.Parent is CommandResult { Command.Name: "topic" };

    /// <summary>True for the commands below <c>queue</c>.</summary>
    public bool IsQueueCommand => Arguments.CommandResult.Parent is CommandResult { Command.Name: "queue" };

    /// <summary>True for the commands below <c>cluster</c>.</summary>
    public bool IsClusterCommand => Arguments.CommandResult.Parent is CommandResult { Command.Name: "cluster" };

    /// <summary>The writer for data on stdout, in the chosen format.</summary>
    public OutputWriter Output => _output ??= OutputWriter.Create(Format, Host, IsForSpreadsheet);

    /// <summary>The bootstrap servers.</summary>
    public string Servers => Connection.Servers;

    /// <summary>Servers, TLS and credentials. Resolved on first use, so that commands without a broker read no profile.</summary>
    public LogBrokerClientOptions Connection => _connection ??= ConnectionResolver.Resolve(this);

    /// <summary>Returns the environment variable that supplies an option's default, or null.</summary>
    public string? FromEnvironment(Option option)
    {
        string? text = option == Globals.Servers && Arguments.GetValue(Globals.Profile) is null ? Host.Environment("LOGBROKER_SERVERS")
            : option == Globals.Timeout ? Host.Environment(TimeoutVariable)
            : null;
        return string.IsNullOrWhiteSpace(text) ? null : text.Trim();
    }

    /// <summary>Switches to these brokers, without TLS or credentials, overriding options, environment and profile.</summary>
    public void UseServers(string servers) => _connection = new LogBrokerClientOptions { Servers = servers };

    /// <summary>Returns a copy of this context that connects to another cluster.</summary>
    public CommandContext WithConnection(LogBrokerClientOptions connection) => new(Host, Arguments, Globals) { _connection = connection };

    /// <summary>Creates a client; the caller disposes of it.</summary>
    /// <exception cref="CliException">The server list is invalid.</exception>
    public LogBrokerClient CreateClient() => CreateClient(RequestTimeout);

    /// <summary>Creates a client whose calls take no longer than <paramref name="timeout"/>; the caller disposes of it.</summary>
    /// <exception cref="CliException">The server list is invalid.</exception>
    public LogBrokerClient CreateClient(TimeSpan timeout) => CreateClient(timeout, null);

    /// <summary>Creates a client that reports long outages on stderr while it retries; the caller disposes of it.</summary>
    /// <exception cref="CliException">The server list is invalid.</exception>
    public LogBrokerClient CreateRetryingClient() => CreateClient(RequestTimeout, new OutageNotice(this));

    /// <summary>Creates a client with a short timeout, for querying each node; the caller disposes of it.</summary>
    /// <exception cref="CliException">The server list is invalid.</exception>
    public LogBrokerClient CreateQuickClient() =>
        CreateClient(Timeout is { } timeout && timeout < Host.NodeTimeout ? timeout : Host.NodeTimeout);

    private LogBrokerClient CreateClient(TimeSpan timeout, OutageNotice? notice) =>
        ConnectionResolver.OrUsageError(() => new LogBrokerClient(Connection.AwaitingLookups(RequestTimeout) with
        {
            ClientId = "logbroker-cli",
            // Below the request timeout, so that an unreachable broker is reported as unreachable rather than slow.
            ConnectTimeout = Timeout is null ? TimeSpan.FromSeconds(2) : timeout * 0.8,
            NodeConnectTimeout = Host.NodeTimeout,
            RequestTimeout = timeout,
            LoggerFactory = StderrLogger.Factory(Host, IsVerbose, notice),
            TimeProvider = Host.Time,
        }));

    /// <summary>The progress line that is shown, or null.</summary>
    public ProgressLine? Progress { get; set; }

    /// <summary>Writes a message to stderr, unless quiet.</summary>
    public void Info(string message)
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
            Info("hint: " + hint);
        }
    }

    /// <summary>True after <see cref="ReportGap"/>. The command then exits with <see cref="ExitCode.Partial"/> in place of 0.</summary>
    public bool HasMissedRecords { get; private set; }

    /// <summary>Reports, even if quiet, that the command goes on after records that were deleted unread.</summary>
    public void ReportGap(string topic, int partition, long firstOffset, long nextOffset)
    {
        HasMissedRecords = true;
        Error($"{topic} partition {partition}: offsets {firstOffset} to {nextOffset - 1} were deleted before they were read", hint: null);
    }

    /// <summary>Writes a list, and in table format a note if it is empty.</summary>
    public void List(string name, OutputRecord[] records, string whenEmpty)
    {
        Output.List(name, records);
        if (records.Length == 0 && Format == OutputFormat.Table)
        {
            Info(whenEmpty);
        }
    }

    /// <summary>Reports the result of a change: as a record if an output format was chosen, otherwise as a message on stderr.</summary>
    public void ReportResult(OutputRecord record, string message)
    {
        if (HasOutputFormat)
        {
            Output.Single(record);
        }
        else
        {
            Info(message);
        }
    }

    /// <summary>Confirms a change: passes with <c>--yes</c>, prompts on a terminal, and otherwise refuses.</summary>
    /// <exception cref="CliException">The user declined, or there is no terminal.</exception>
    public async Task ConfirmAsync(bool isYes, string prompt, CancellationToken ct)
    {
        if (isYes)
        {
            return;
        }

        if (!Host.StdinIsTerminal || !Host.StderrIsTerminal)
        {
            bool hasDryRun = Arguments.CommandResult.Command.Options.Any(o => o.Name == "--dry-run");
            throw CliException.Usage(
                "refused: this change needs confirmation, and there is no terminal to prompt on",
                hasDryRun ? "add --yes, or --dry-run to preview it" : "add --yes");
        }

        await Host.Stderr.WriteAsync(prompt + " [y/N] ");
        using var reader = new StreamReader(Host.Stdin, Encoding.UTF8, false, 64, leaveOpen: true);
        string response = (await Task.Run(reader.ReadLine, ct).WaitAsync(ct))?.Trim() ?? "";
        if (!response.Equals("y", StringComparison.OrdinalIgnoreCase) && !response.Equals("yes", StringComparison.OrdinalIgnoreCase))
        {
            throw new CliException(ExitCode.Unexpected, "nothing was changed");
        }
    }
}
