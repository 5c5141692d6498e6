using System.Net.Sockets;
using LogBroker.Server.Configuration;
using LogBroker.Server.Process;
using LogBroker.Server.Stopping;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server;

/// <summary>The broker's side of <c>logbrokerd reload</c> and <c>logbrokerd pre-stop</c>.</summary>
internal sealed class ServerControl(EffectiveConfig config, ServerLogging logging, PreStopWaits preStops, ILogger log)
{
    private const string LogLevelRequest = "log-level";

    /// <summary>The request that gives a running broker the log level of this configuration.</summary>
    public static string ReloadRequestOf(EffectiveConfig config) =>
        $"{LogLevelRequest} {config.Text(ConfigTable.LogLevel)} {config[ConfigTable.LogLevel].Origin}";

    /// <summary>Opens the control socket. Returns null where there can be none; the broker then runs without it.</summary>
    public ControlSocket? TryListen(int httpPort)
    {
        try
        {
            HostPort address = ControlRequest.AddressOf(config) with { Port = httpPort };
            return OperatingSystem.IsLinux() ? ControlSocket.Listen(address.ToString(), HandleAsync) : null;
        }
        catch (SocketException e)
        {
            ServerLog.NoControlSocket(log, e.Message);
            return null;
        }
    }

    private async Task<(bool IsOk, string Text)> HandleAsync(string request, Task disconnected) => request.Split(' ') switch
    {
        [LogLevelRequest, var level, var originName] when Enum.TryParse(originName, out ConfigOrigin origin) => SetLogLevel(level, origin),
        [PreStopWaits.WaitRequest] => (await preStops.WaitAsync(disconnected), "released: not waiting for the other nodes"),
        [PreStopWaits.ReleaseRequest] => ReleasePreStop(),
        [PreStopWaits.PeersWaitingRequest] => (preStops.AreAllPeersWaiting, ""),
        _ => (false, $"the running broker has version {ServerVersion.Text}, and does not know this request; use its own logbrokerd"),
    };

    private (bool IsOk, string Text) SetLogLevel(string text, ConfigOrigin origin)
    {
        if (ConfigValue.TryParse(ConfigTable.LogLevel, text, origin, "logbrokerd reload", out ConfigValue? value) is { } error)
        {
            return (false, error.ToString());
        }

        LogLevel before = logging.Level;
        LogLevel after = Enum.Parse<LogLevel>(value!.Text);
        if (after != before)
        {
            logging.Level = after < before ? after : before; // the change is logged if either level allows it
            ServerLog.LevelChanged(log, config.Text(ConfigTable.LogLevel), value.Text);
            logging.Level = after;
        }

        config.Replace(value);
        return (true, $"Logging:Level is {after}; other options change only at a restart");
    }

    private (bool IsOk, string Text) ReleasePreStop()
    {
        if (!preStops.TryRelease())
        {
            return (false, "no `logbrokerd pre-stop` is waiting, so nothing was released; delete the pod first, then repeat this command");
        }

        ServerLog.PreStopReleased(log);
        return (true, "released: the node stops without waiting for the other nodes");
    }
}
