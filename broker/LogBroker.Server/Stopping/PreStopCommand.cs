using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using LogBroker.Server.Configuration;
using LogBroker.Server.Process;

namespace LogBroker.Server.Stopping;

/// <summary><c>logbrokerd pre-stop</c>: Kubernetes' preStop hook, which delays SIGTERM until the node is safe to stop.</summary>
internal static class PreStopCommand
{
    /// <summary>Passes in a row that are required, because a leader of 0.4.0 or older reports lagging replicas a second late.</summary>
    private const int PassesMin = 2;

    /// <summary>
    /// The extra passes, per node id, that are required once the probe has failed. Nodes that wait for the same peer must not all stop at
    /// the moment when it returns.
    /// </summary>
    private const int PassesPerId = 5;

    private const int IdsStaggered = 10;
    private const int FailuresMax = 6;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The command.</summary>
    /// <param name="load">Reads the configuration; null when it has reported what is wrong with it.</param>
    public static Command Create(Func<ParseResult, EffectiveConfig?> load)
    {
        var release = new Option<bool>("--release")
        {
            Description = "End the wait of a pre-stop that is running, so that the broker stops even if a partition needs it.",
        };
        var command = new Command("pre-stop", "Waits until stopping the broker at Listen:Http would cost no partition its majority.")
        {
            release,
        };
        command.SetAction(async (parsed, _) =>
        {
            if (load(parsed) is not { } config)
            {
                return ServerExit.Failed;
            }

            return await (parsed.GetValue(release) ? ControlRequest.RunAsync(config, PreStopWaits.ReleaseRequest) : RunAsync(config));
        });
        return command;
    }

    private static async Task<int> RunAsync(EffectiveConfig config)
    {
        string host = config.Text(ConfigTable.NodeHost);
        long passesAfterWait = PassesMin + (PassesPerId * ((config.Number(ConfigTable.NodeId) - 1) % IdsStaggered));
        long passesLeft = PassesMin;
        string lastText = "";
        Task<(bool? IsOk, string Text)> release = AwaitReleaseAsync(config);
        for (int failures = 0, unresolved = 0; failures < FailuresMax; await Task.Delay(Interval))
        {
            if (release.IsCompleted)
            {
                var (isReleased, response) = await release;
                if (isReleased == true)
                {
                    Console.Out.WriteLine(response);
                    return ServerExit.Ok;
                }

                release = AwaitReleaseAsync(config); // the broker may not have been listening yet
            }

            var (isSafe, text) = await ProbeCommand.RequestAsync(config, SafeToStop.Name);
            if (text != lastText)
            {
                Console.Out.WriteLine(lastText = text);
            }

            passesLeft = isSafe == true ? passesLeft - 1 : passesAfterWait;
            failures = isSafe is null ? failures + 1 : 0;
            unresolved = isSafe == false && await IsGoneFromDnsAsync(host) ? unresolved + 1 : 0;
            if (passesLeft == 0)
            {
                return ServerExit.Ok;
            }

            if (unresolved == FailuresMax)
            {
                Console.Out.WriteLine($"the name {host} no longer exists, as after an uninstall: not waiting for the other nodes");
                return ServerExit.Ok;
            }
        }

        return ServerExit.Failed;
    }

    /// <summary>Kubernetes cannot end a running hook, even by deleting the pod with a shorter grace period (kubernetes#83916).</summary>
    private static Task<(bool? IsOk, string Text)> AwaitReleaseAsync(EffectiveConfig config) =>
        ControlSocket.RequestAsync(ControlRequest.AddressOf(config).ToString(), PreStopWaits.WaitRequest, Timeout.InfiniteTimeSpan);

    /// <summary>
    /// True when DNS reports that a name does not exist; a DNS outage does not count. The trailing dot bypasses the hosts file, where
    /// Kubernetes writes the pod's own name.
    /// </summary>
    private static async Task<bool> IsGoneFromDnsAsync(string host)
    {
        try
        {
            return host.Contains(".svc.", StringComparison.Ordinal) && await Dns.GetHostAddressesAsync(host.TrimEnd('.') + ".") is [];
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.HostNotFound;
        }
    }
}
