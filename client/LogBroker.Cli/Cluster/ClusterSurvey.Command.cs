using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>The survey of a command. The web console shares the other part.</summary>
internal static partial class ClusterSurvey
{
    /// <summary>Asks. When nobody answers, fails as any other command does.</summary>
    /// <param name="context">The command's.</param>
    /// <param name="topic">The topic whose partitions are wanted; null for all.</param>
    /// <param name="ct">Ends it.</param>
    /// <param name="before">The last look of a command that looks again: its nodes may have replaced those of the command line.</param>
    /// <exception cref="LogBrokerException">Nobody answers, or somebody refuses.</exception>
    public static async Task<ClusterView> TakeAsync(CommandContext context, string? topic, CancellationToken ct, ClusterView? before = null)
    {
        await using LogBrokerClient quick = context.CreateImpatientClient();
        await using LogBrokerClient patient = context.CreateClient();
        return await TakeAsync(quick, patient, topic, ct, before);
    }
}
