using System.Collections;
using System.CommandLine;
using LogBroker.Metadata;
using LogBroker.Server.Configuration;
using LogBroker.Server.Process;
using LogBroker.Server.Settings;

namespace LogBroker.Server;

/// <summary><c>logbrokerd config</c>: shows, explains and checks the configuration of this command line, or of the service.</summary>
/// <param name="configFile">The flag <c>--config</c>.</param>
/// <param name="flagsOf">Returns the keys that flags set.</param>
internal sealed class ConfigCommand(Option<string> configFile, Func<ParseResult, IReadOnlyList<RawConfigValue>> flagsOf)
{
    private readonly Option<string> _variablesFile = new("--env-file")
    {
        Description = "Read the variables from this file, as systemd does, instead of from the environment.",
        HelpName = "FILE",
    };

    public Command Create()
    {
        var json = new Option<bool>("--json") { Description = "Write one JSON document." };
        var list = new Command("list", "Shows every key with its value and where it comes from.") { json, _variablesFile };
        list.SetAction(parsed => Show(parsed, config => ConfigText.List(Console.Out, config, parsed.GetValue(json))));
        var name = new Argument<string>("KEY") { Description = "Section:Key, or a topic configuration key." };
        var explain = new Command("explain", "Explains one key.") { name, _variablesFile };
        explain.SetAction(parsed => Explain(parsed, parsed.GetRequiredValue(name)));
        var validate = new Command(
            "validate",
            $"Checks the configuration without starting. Without flags and LOGBROKER__ variables it checks {ServiceOptions.FilePath}, "
            + "if that exists.") { _variablesFile };
        validate.SetAction(Validate);
        var docs = new Command("docs", "Writes the reference of all keys as Markdown.");
        docs.SetAction(_ => Console.Out.Write(ConfigDocument.Markdown()));
        return new Command("config", "Shows, explains and checks the configuration.") { list, explain, validate, docs };
    }

    private int Validate(ParseResult parsed)
    {
        bool hasOwnOptions = parsed.GetValue(configFile) is not null || flagsOf(parsed).Count > 0
            || ConfigSources.FromEnvironment(Environment.GetEnvironmentVariables()).Any();
        string? file = parsed.GetValue(_variablesFile) ?? (!hasOwnOptions && ServiceOptions.MayExist() ? ServiceOptions.FilePath : null);
        var errors = new List<ConfigError>();
        BrokerOptions? options = null;
        if (Load(parsed, file, errors, out IDictionary variables) is { } config)
        {
            errors.AddRange(
                file is null ? VariableMistakes.InEnvironment(variables, config) : VariableMistakes.InNames(variables, config, file + ":"));
            options = BrokerOptions.From(config, variable => (string?)variables[variable], out IReadOnlyList<ConfigError> optionErrors);
            errors.AddRange(optionErrors);
        }

        StartupOptions.Report(errors, Console.Error);
        if (options is null || errors.Count > 0)
        {
            return ServerExit.Configuration;
        }

        foreach (string warning in options.Security.Warnings)
        {
            Console.Error.WriteLine("warning: " + warning);
        }

        Console.Out.WriteLine("the configuration is valid" + (file is null ? "" : $", with the variables of {file}"));
        return ServerExit.Ok;
    }

    private int Explain(ParseResult parsed, string name)
    {
        var key = ConfigTable.Find(name) ?? ConfigTable.Find("TopicDefaults:" + name);
        if (key is not null)
        {
            return Show(parsed, config => ConfigText.Explain(Console.Out, config[key]));
        }

        string? nearest = NearestName.Of(name, ConfigTable.All.SelectMany(known => (string[])[known.Name, known.TopicKey ?? known.Name]));
        Console.Error.WriteLine($"logbrokerd: no configuration key {Protocol.ShownValue.Of(name)}"
            + (nearest is null ? "" : $"; did you mean {nearest}?"));
        return ServerExit.Usage;
    }

    private int Show(ParseResult parsed, Action<EffectiveConfig> show)
    {
        var errors = new List<ConfigError>();
        EffectiveConfig? config = Load(parsed, parsed.GetValue(_variablesFile), errors, out _);
        StartupOptions.Report(errors, Console.Error);
        if (config is null || errors.Count > 0)
        {
            return ServerExit.Configuration;
        }

        show(config);
        return ServerExit.Ok;
    }

    /// <summary>Loads the configuration with the variables of a file, or with the environment if <paramref name="file"/> is null.</summary>
    private EffectiveConfig? Load(ParseResult parsed, string? file, List<ConfigError> errors, out IDictionary variables)
    {
        string? json = parsed.GetValue(configFile);
        if (file is null)
        {
            variables = Environment.GetEnvironmentVariables();
            if (ServiceOptions.MayExist())
            {
                Console.Error.WriteLine($"note: the service's options were not read; for them, add --env-file {ServiceOptions.FilePath}");
            }
        }
        else
        {
            Dictionary<string, string> read = EnvironmentFile.Read(file, errors);
            if (file == ServiceOptions.FilePath)
            {
                json = string.IsNullOrEmpty(json) ? json : Path.GetFullPath(json);
                ServiceOptions.Assume(read);
            }

            variables = read;
        }

        var values = ConfigSources.FromEnvironment(variables, file is null ? ConfigSources.EnvironmentPlace : file + ":");
        EffectiveConfig? config = ConfigLoader.Load(json, new Hashtable(), values.Concat(flagsOf(parsed)), out var loadErrors);
        errors.AddRange(loadErrors);
        return config;
    }
}
