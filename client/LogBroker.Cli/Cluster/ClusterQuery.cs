using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Runs a <see cref="NodeSurvey"/> with a command's connection options.</summary>
internal static class ClusterQuery
{
    /// <summary>Queries all nodes. If none responds, fails like any other command.</summary>
    /// <param name="context">The command's context.</param>
    /// <param name="topic">The topic whose partitions are wanted; null for all.</param>
    /// <param name="ct">Cancels the query.</param>
    /// <param name="previous">A polling command's last result. Its nodes are used too, as the bootstrap servers may be gone.</param>
    /// <exception cref="LogBrokerException">No node responds, or a node rejects the request.</exception>
    public static async Task<SurveyView> RunAsync(
        CommandContext context, string? topic, CancellationToken ct, SurveyView? previous = null)
    {
        await using LogBrokerClient quick = context.CreateQuickClient();
        await using LogBrokerClient retrying = context.CreateClient();
        return await NodeSurvey.RunAsync(quick, retrying, topic, ct, previous);
    }
}
