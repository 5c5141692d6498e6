using System.Collections;
using LogBroker.Server.Configuration;
using LogBroker.Server.Settings;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Reads flags of logbrokerd, each with its value, without starting anything.</summary>
internal static class ServerFlags
{
    public static BrokerOptions? Read(string[] flags, out IReadOnlyList<ConfigError> faults)
    {
        var written = flags.Chunk(2).Select(pair => new RawConfigValue(
            ConfigTable.All.Single(key => key.ShortFlag == pair[0] || key.Flag == pair[0]).Name,
            pair[1],
            ConfigOrigin.Flag,
            "flag " + pair[0]));
        return ConfigLoader.Load(null, new Hashtable(), written, out faults) is { } config
            ? BrokerOptions.From(config, null, out faults)
            : null;
    }
}
