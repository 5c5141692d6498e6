using System.CommandLine;
using System.CommandLine.Help;
using LogBroker.Metadata;
using LogBroker.Server.Configuration;
using LogBroker.Server.Process;
using LogBroker.Server.Settings;
using LogBroker.Server.Stopping;

namespace LogBroker.Server;

/// <summary>The command line of logbrokerd, built from <see cref="ConfigTable"/>. Each error is one line on stderr.</summary>
internal sealed class CommandLine
{
    private readonly Option<string> _file = new("--config")
    {
        Description = "Read configuration from this JSON file.",
        HelpName = "FILE",
        Recursive = true,
    };

    private readonly Dictionary<Option<string>, ConfigKey> _flags = [];
    private readonly RootCommand _root =
        new("A durable, partitioned log broker. Without flags it keeps its data in ./data and listens on loopback only.");

    private readonly Func<BrokerOptions, Task<int>> _serve;

    private CommandLine(Func<BrokerOptions, Task<int>> serve)
    {
        _serve = serve;
        _root.Options.Add(_file);
        foreach (var key in ConfigTable.All)
        {
            var option = FlagOf(key);
            _flags.Add(option, key);
            _root.Options.Add(option);
        }

        _root.SetAction((parsed, _) => Serve(parsed));
        _root.Subcommands.Add(new ConfigCommand(_file, FlagValuesOf).Create());
        _root.Subcommands.Add(ProbeCommand.Create(LoadConfig));
        _root.Subcommands.Add(PreStopCommand.Create(LoadConfig));
        _root.Subcommands.Add(ReloadCommand());
        _root.Options.OfType<VersionOption>().Single().Action = new ShowVersion();
        _root.Options.OfType<HelpOption>().Single().Action = new ServerHelp();
    }

    /// <summary>Parses and runs; calls <paramref name="serve"/> to start a broker. Returns the exit code.</summary>
    public static Task<int> Run(string[] args, Func<BrokerOptions, Task<int>> serve)
    {
        var line = new CommandLine(serve);
        // The broker handles signals and reports errors itself.
        var invocation = new InvocationConfiguration { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false };
        var configuration = new ParserConfiguration { ResponseFileTokenReplacer = null, EnablePosixBundling = false };
        var parsed = line._root.Parse(line.NormalizeFlags(args), configuration);
        if (parsed.Errors.Count == 0)
        {
            return parsed.InvokeAsync(invocation);
        }

        Console.Error.WriteLine($"logbrokerd: {line.Explain(parsed)}; see {ServerHelp.PathOf(parsed.CommandResult.Command)} --help");
        return Task.FromResult(ServerExit.Usage);
    }

    /// <summary>Returns all flags and commands, for inspection.</summary>
    internal static RootCommand Tree() => new CommandLine(_ => Task.FromResult(ServerExit.Ok))._root;

    private static Option<string> FlagOf(ConfigKey key) =>
        new(key.ShortFlag ?? key.Flag, key.ShortFlag is null ? [] : [key.Flag])
        {
            Description = key.Documentation + $" [default: {(key.Default.Length == 0 ? "empty" : key.Default)}]",
            HelpName = key.HelpName ?? key.Type switch
            {
                ConfigType.Flag => "true|false",
                ConfigType.Choice => string.Join('|', key.Choices),
                ConfigType.Endpoint => "HOST:PORT",
                ConfigType.Path => "DIR",
                ConfigType.Bytes => "SIZE",
                ConfigType.Duration => "TIME",
                ConfigType.Integer => "N",
                ConfigType.Percent => "PERCENT",
                ConfigType.Url => "URL",
                _ => "TEXT",
            },
            Arity = key.Type is ConfigType.Flag ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
            Recursive = true,
        };

    /// <summary>Normalizes the case of flags and splits <c>--a:b=c</c> in two, because the parser would split at the colon.</summary>
    private string[] NormalizeFlags(string[] args)
    {
        var words = new List<string>(args.Length);
        foreach (string arg in args)
        {
            int equals = arg.IndexOf('=', StringComparison.Ordinal);
            string name = equals < 0 ? arg : arg[..equals];
            if (!name.StartsWith("--", StringComparison.Ordinal) || !_flags.Values.Any(key => Matches(key, name)))
            {
                words.Add(arg);
                continue;
            }

            words.Add(name.ToLowerInvariant());
            if (equals >= 0)
            {
                words.Add(arg[(equals + 1)..]);
            }
        }

        return [.. words];
    }

    private static bool Matches(ConfigKey key, string flag) =>
        flag.Equals(key.Flag, StringComparison.OrdinalIgnoreCase) || flag.Equals(key.ShortFlag, StringComparison.Ordinal);

    private string Explain(ParseResult parsed)
    {
        string? unknown = parsed.UnmatchedTokens.FirstOrDefault(token => token.StartsWith('-'));
        if (unknown is null)
        {
            return parsed.Errors[0].Message.TrimEnd('.').ReplaceLineEndings("").Replace('\t', ' ');
        }

        var known = _flags.Values.SelectMany(key => (string[])[key.Flag, key.ShortFlag ?? key.Flag])
            .Concat(parsed.CommandResult.Command.Options.Select(option => option.Name))
            .Concat(["--config", "--help", "--version"]);
        string name = unknown.Split('=')[0];
        string? nearest = NearestName.Of(name, known);
        return $"unknown flag {Protocol.ShownValue.Of(name)}" + (nearest is null ? "" : $" (did you mean {nearest}?)");
    }

    private List<RawConfigValue> FlagValuesOf(ParseResult parsed)
    {
        var rawValues = new List<RawConfigValue>();
        foreach (var (option, key) in _flags)
        {
            if (parsed.GetResult(option) is not { Implicit: false } result)
            {
                continue;
            }

            string text = result.Tokens.Count == 0 ? "true" : result.Tokens[^1].Value;
            rawValues.Add(new RawConfigValue(key.Name, text, ConfigOrigin.Flag, "flag " + (result.IdentifierToken?.Value ?? key.Flag)));
        }

        return rawValues;
    }

    private EffectiveConfig? Load(ParseResult parsed, out IReadOnlyList<ConfigError> errors) =>
        ConfigLoader.Load(parsed.GetValue(_file), Environment.GetEnvironmentVariables(), FlagValuesOf(parsed), out errors);

    private BrokerOptions? LoadOptions(ParseResult parsed, out IReadOnlyList<ConfigError> errors) =>
        Load(parsed, out errors) is { } config ? BrokerOptions.From(config, Environment.GetEnvironmentVariable, out errors) : null;

    private async Task<int> Serve(ParseResult parsed)
    {
        var (options, exitCode) = await StartupOptions.LoadAsync(
            (out errors) => LoadOptions(parsed, out errors), Console.Error, TimeProvider.System);
        if (options is null)
        {
            return exitCode;
        }

        try
        {
            return await _serve(options);
        }
        catch (Exception e)
        {
            // Unexpected exception: print all of it on one line.
            Console.Error.WriteLine("logbrokerd: " + e.ToString().ReplaceLineEndings(" "));
            return ServerExit.Failed;
        }
    }

    private Command ReloadCommand()
    {
        var reload = new Command(
            "reload", "Gives the running broker at Listen:Http the Logging:Level of this configuration. Other keys need a restart.");
        reload.SetAction(async (parsed, _) => LoadConfig(parsed) is { } config
            ? await ControlRequest.RunAsync(config, ServerControl.ReloadRequestOf(config))
            : ServerExit.Configuration);
        return reload;
    }

    private EffectiveConfig? LoadConfig(ParseResult parsed)
    {
        var config = Load(parsed, out var errors);
        StartupOptions.Report(errors, Console.Error);
        return config;
    }

    private sealed class ShowVersion : System.CommandLine.Invocation.SynchronousCommandLineAction
    {
        public override int Invoke(ParseResult parseResult)
        {
            parseResult.InvocationConfiguration.Output.WriteLine("logbrokerd " + ServerVersion.Text);
            return ServerExit.Ok;
        }
    }
}
