using System.CommandLine;
using LogBroker.Server.Configuration;
using LogBroker.Server.Process;

namespace LogBroker.Server.Stopping;

/// <summary>
/// <c>logbrokerd pre-stop</c>: Kubernetes' preStop hook, which delays SIGTERM until the node is safe to stop. It also ends once every node
/// that this one reaches waits to stop too, as after an uninstall, because they would wait for each other.
/// </summary>
internal static class PreStopCommand
{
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
        long passesAfterWait = 1 + (PassesPerId * ((config.Number(ConfigTable.NodeId) - 1) % IdsStaggered));
        long passesLeft = 1;
        string lastText = "";
        Task<(bool? IsOk, string Text)> release = AwaitReleaseAsync(config);
        for (int failures = 0; failures < FailuresMax; await Task.Delay(Interval))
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
            if (passesLeft == 0)
            {
                return ServerExit.Ok;
            }

            if (isSafe == false && await AreAllPeersWaitingAsync(config))
            {
                Console.Out.WriteLine("every reachable node is waiting to stop too: not waiting for the other nodes");
                return ServerExit.Ok;
            }
        }

        return ServerExit.Failed;
    }

    /// <summary>Kubernetes cannot end a running hook, even by deleting the pod with a shorter grace period (kubernetes#83916).</summary>
    private static Task<(bool? IsOk, string Text)> AwaitReleaseAsync(EffectiveConfig config) =>
        ControlSocket.RequestAsync(ControlRequest.AddressOf(config).ToString(), PreStopWaits.WaitRequest, Timeout.InfiniteTimeSpan);

    private static async Task<bool> AreAllPeersWaitingAsync(EffectiveConfig config)
    {
        string address = ControlRequest.AddressOf(config).ToString();
        var (areWaiting, _) = await ControlSocket.RequestAsync(address, PreStopWaits.PeersWaitingRequest, ControlRequest.ResponseTimeout);
        return areWaiting == true;
    }
}
