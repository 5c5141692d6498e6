using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The state of a scrub pass on one node. Output shows these names in lower case.</summary>
internal enum NodeScrubState
{
    Running,
    Done,
    Unreachable,
    Restarted,
    Failed,
}

/// <summary>Starts and follows the scrub pass of one node. One call at a time; a progress line may read it meanwhile.</summary>
internal sealed class NodeScrub(CommandContext context, LogBrokerClient client, NodeView node)
{
    /// <summary>How long polls may fail before the node is given up, so that a short outage does not waste a pass of hours.</summary>
    private static readonly TimeSpan OutageMax = TimeSpan.FromSeconds(30);

    private string _server = node.Server ?? node.Description.Address;
    private long? _failingSince;

    public int NodeId => node.NodeId;

    public NodeScrubState State { get; private set; } = NodeScrubState.Running;

    /// <summary>The last progress that the node reported; null if the pass did not start.</summary>
    public ScrubProgress? Progress { get; private set; }

    /// <summary>Why the pass has no result, or empty.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>The call's failure that ended the pass, or null.</summary>
    public LogBrokerException? Failure { get; private set; }

    public async Task StartAsync(string? topic, CancellationToken ct)
    {
        if (_server.Length == 0)
        {
            GiveUp(NodeScrubState.Unreachable, "it has not registered an address; start it");
            return;
        }

        try
        {
            ScrubProgress started = await client.Cluster.StartScrubAsync(_server, topic, ct);
            if (started.NodeId != NodeId && node.Description.Address.Length > 0)
            {
                // The address belongs to a load balancer, which chose another node this time.
                _server = node.Description.Address;
                started = await client.Cluster.StartScrubAsync(_server, topic, ct);
            }

            if (started.NodeId != NodeId)
            {
                GiveUp(NodeScrubState.Unreachable, $"node {started.NodeId} responds at {_server}; add its own address to --servers");
                return;
            }

            OnProgress(started);
        }
        catch (LogBrokerException e)
        {
            GiveUp(e);
        }
    }

    /// <summary>Updates the progress of a running pass.</summary>
    public async Task PollAsync(CancellationToken ct)
    {
        TimeProvider time = context.Host.Time;
        try
        {
            ScrubProgress? progress = await client.Cluster.GetScrubAsync(_server, Progress!.PassId, ct);
            _failingSince = null;
            if (progress is null)
            {
                GiveUp(NodeScrubState.Restarted, "it has restarted, and its pass is lost; repeat the command");
                return;
            }

            OnProgress(progress);
        }
        catch (LogBrokerException e)
        {
            _failingSince ??= time.GetTimestamp();
            bool mayRecover = e is ServerUnreachableException || e.IsRetriable;
            if (!mayRecover || time.GetElapsedTime(_failingSince.Value) >= OutageMax)
            {
                GiveUp(e);
            }
        }
    }

    private void OnProgress(ScrubProgress progress)
    {
        Progress = progress;
        State = progress.IsDone ? NodeScrubState.Done : NodeScrubState.Running;
    }

    private void GiveUp(LogBrokerException failure)
    {
        Failure = failure;
        bool isUnreachable = failure.Reason is ErrorCode.None or ErrorCode.Timeout;
        GiveUp(isUnreachable ? NodeScrubState.Unreachable : NodeScrubState.Failed, ErrorText.Of(failure, context));
    }

    private void GiveUp(NodeScrubState state, string problem)
    {
        Problem = problem;
        State = state;
    }
}
