using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>The survey of a command. The web console shares the other part.</summary>
internal static partial class ClusterSurvey
{
    /// <summary>Asks. When nobody answers, fails as any other command does.</summary>
    /// <exception cref="LogBrokerException">Nobody answers, or somebody refuses.</exception>
    public static async Task<ClusterView> TakeAsync(CommandContext context, string? topic, CancellationToken ct)
    {
        await using LogBrokerClient client = context.CreateImpatientClient();
        (List<NodeAnswer> answers, List<NodeSilence> silences) = await AskAllAsync(client, topic, ct);
        if (answers.Count == 0)
        {
            // With retries, and with the words for it when they come to nothing.
            await using LogBrokerClient patient = context.CreateClient();
            await patient.Cluster.ListNodesAsync(server: null, ct);
            (answers, silences) = await AskAllAsync(client, topic, ct);
        }

        return answers.Count > 0 ? ClusterMerge.Merge(answers, silences)
            : throw new ServerUnreachableException($"cannot reach {silences[0].Server}: {silences[0].Reason}");
    }
}
