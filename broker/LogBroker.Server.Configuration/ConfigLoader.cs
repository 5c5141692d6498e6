using System.Collections;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Server.Configuration;

/// <summary>The value of every key. Only a reload changes one. Thread-safe.</summary>
public sealed class EffectiveConfig
{
    private volatile Dictionary<ConfigKey, ConfigValue> _values;

    internal EffectiveConfig(Dictionary<ConfigKey, ConfigValue> values, IEnumerable<ConfigValue> overridden)
    {
        _values = values;
        Overridden = [.. overridden.Where(value => value.Text != values[value.Key].Text)];
    }

    /// <summary>Values that were set but are overridden by a source of higher precedence.</summary>
    public IReadOnlyList<ConfigValue> Overridden { get; }

    /// <summary>All values in the order of <see cref="ConfigTable.All"/>.</summary>
    public IEnumerable<ConfigValue> Values => ConfigTable.All.Select(key => _values[key]);

    public ConfigValue this[ConfigKey key] => _values[key];

    public string Text(ConfigKey key) => _values[key].Text;

    /// <summary>As a number in the unit of the key.</summary>
    public long Number(ConfigKey key) => _values[key].Number;

    /// <summary>As a length of time.</summary>
    public TimeSpan Duration(ConfigKey key) => TimeSpan.FromMilliseconds(Math.Min(_values[key].Number, 1L << 50));

    /// <summary>As a list that commas or semicolons separate.</summary>
    public string[] List(ConfigKey key) =>
        Text(key).Split([',', ';'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Records a value that a reload has put into effect. One caller at a time.</summary>
    public void Replace(ConfigValue value) => _values = new(_values) { [value.Key] = value };

    /// <summary>Creates an error for the value of a key.</summary>
    public ConfigError Error(ConfigKey key, string problem, string remedy) => new(this[key].Source, key.Name, Text(key), problem, remedy);
}

/// <summary>Merges the sources by precedence: default &lt; file &lt; environment &lt; flag. Reports every error it finds.</summary>
public static class ConfigLoader
{
    /// <summary>Loads and checks; the result is null when there is at least one error.</summary>
    /// <param name="file">The path of --config, or null.</param>
    /// <param name="environment">The environment variables.</param>
    /// <param name="flags">The values from the command line.</param>
    /// <param name="errors">All errors found.</param>
    public static EffectiveConfig? Load(
        string? file, IDictionary environment, IEnumerable<RawConfigValue> flags, out IReadOnlyList<ConfigError> errors)
    {
        var found = new List<ConfigError>();
        errors = found;
        var values = new Dictionary<ConfigKey, ConfigValue>();
        var overridden = new List<ConfigValue>();
        foreach (var key in ConfigTable.All)
        {
            ConfigValue.TryParse(key, key.Default, ConfigOrigin.Default, "default", out var value);
            values[key] = value ?? throw new InvalidOperationException($"the default of {key.Name} is not valid");
        }

        var rawValues = (file is null ? [] : ConfigSources.FromFile(file, found))
            .Concat(ConfigSources.FromEnvironment(environment))
            .Concat(flags);
        foreach (var raw in rawValues)
        {
            if (ConfigTable.Find(raw.Name) is not { } key)
            {
                found.Add(UnknownKeyError(raw));
            }
            else if (ConfigValue.TryParse(key, raw.Text, raw.Origin, raw.Source, out var value) is { } error)
            {
                found.Add(error);
            }
            else
            {
                if (values[key].Origin is not ConfigOrigin.Default)
                {
                    overridden.Add(values[key]);
                }

                values[key] = value!;
            }
        }

        ApplyNodeHost(values, found);
        FitToMemory(values);
        return found.Count == 0 ? new EffectiveConfig(values, overridden) : null;
    }

    /// <summary>Scales the memory budgets left at their default to the memory limit of the process.</summary>
    private static void FitToMemory(Dictionary<ConfigKey, ConfigValue> values)
    {
        ConfigKey[] budgets =
            [ConfigTable.MaxBytesInFlightTotal, ConfigTable.CleanerMemory, ArchiveConfigKeys.UploadMemory, ArchiveConfigKeys.CacheMemory];
        foreach (var key in budgets)
        {
            ConfigValue unscaled = values[key];
            long bytes = unscaled.Origin == ConfigOrigin.Default ? MemoryBudget.Scale(unscaled.Number) : unscaled.Number;
            if (bytes < unscaled.Number)
            {
                values[key] = unscaled with { Number = bytes, Text = HumanUnits.OfBytes(bytes), Source = "the memory limit" };
            }
        }
    }

    /// <summary>Replaces 127.0.0.1 with Node:Host in the listen addresses left at their default.</summary>
    private static void ApplyNodeHost(Dictionary<ConfigKey, ConfigValue> values, List<ConfigError> errors)
    {
        if (values[ConfigTable.NodeHost] is not { Text.Length: > 0 } host)
        {
            return;
        }

        if (!HostPort.TryParse(new HostPort(host.Text, 0).ToString(), out var parsed) || parsed.IsWildcard)
        {
            errors.Add(new(host.Source, host.Key.Name, host.Text, "is not a host that clients can connect to", "give one without a port"));
            return;
        }

        foreach (var key in (ConfigKey[])[ConfigTable.ListenGrpc, ConfigTable.ListenKafka, ConfigTable.ListenHttp])
        {
            if (values[key].Origin == ConfigOrigin.Default && HostPort.TryParse(key.Default, out var at))
            {
                values[key] = values[key] with { Text = (at with { Host = host.Text }).ToString(), Source = host.Source };
            }
        }
    }

    private static ConfigError UnknownKeyError(RawConfigValue raw)
    {
        string? nearest = NearestName.Of(raw.Name, ConfigTable.All.Select(key => key.Name));
        string remedy = nearest is null ? "`logbrokerd config list` shows all keys" : $"did you mean {nearest}?";
        return new ConfigError(raw.Source, raw.Name, raw.Text, "there is no such key", remedy);
    }
}
