using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>Routes operator commands to the controller. They follow redirects and may be lost. Not thread-safe.</summary>
internal sealed class OperatorCalls(Clients clients)
{
    private const int TriesMax = 4;

    private readonly ClientLink _link = new(clients.Cluster.Nodes.Count);
    private NodeId _to = clients.Any();

    /// <summary>Sends a command whose only result is an optional error.</summary>
    public void Give(string what, Func<IMoves, Task<BrokerError?>> command, Action<BrokerError?> done) =>
        Give<bool>(what, async moves => await command(moves) is { } error ? error : true, response => done(response.Error));

    /// <summary>Sends a command. The callback runs exactly once, with an unknown outcome if no response arrived.</summary>
    public void Give<T>(string what, Func<IMoves, Task<Result<T>>> command, Action<Result<T>> done, int tries = TriesMax)
    {
        NodeId to = _to;
        clients.Cluster.Trace.Note("command", to.Value, text: what);
        clients.Request(_link, to, b => new ValueTask<Result<T>>(command(b.Moves)), (end, response) =>
        {
            Result<T> result = end == CallEnd.Responded ? response : new BrokerError(ErrorCode.OutcomeUnknown, end.ToString());
            BrokerError? error = result.Error;
            clients.Cluster.Trace.Note("command ended", to.Value, (long)(error?.Code ?? 0), details: $"{what}: {error?.Message ?? "done"}");
            if (error?.Code == ErrorCode.Internal)
            {
                throw new SimViolation("CommandsAreAnswered", $"node {to} answers '{what}' with {error}");
            }

            bool isElsewhere = end != CallEnd.Responded || error?.Code == ErrorCode.NotLeader;
            _to = isElsewhere || !clients.Cluster.Node(to).IsInService ? clients.Next(error) : to;
            if (isElsewhere && tries > 1)
            {
                clients.Cluster.Scheduler.After(SimScheduler.Ms(20), () => Give(what, command, done, tries - 1));
            }
            else
            {
                done(result);
            }
        });
    }
}
