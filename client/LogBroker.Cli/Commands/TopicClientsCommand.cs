using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>topic clients</c>.</summary>
internal static class TopicClientsCommand
{
    public static CliCommand Create()
    {
        Argument<string> name = Options.Topic();
        return new CliCommand("clients", "Show which users and clients read and write a topic now, on all nodes.")
        {
            Arguments = { name },
            Examples = [("topic clients orders", "a line for each user and client id")],
            Details = "It lists the clients that have written or been sent records in the last five minutes, with their rates.\n"
                + "A consumer that has only waited is not listed; see: logbroker group list.\n"
                + "If a node does not respond, the exit code is 8.",
            Run = async (context, ct) =>
            {
                string topic = context.Arguments.GetRequiredValue(name);
                await using LogBrokerClient client = context.CreateClient();
                _ = await client.Topics.GetAsync(topic, ct); // a mistyped name must not look like an unused topic
                TopicClients found = await client.Cluster.ListClientsAsync(topic, ct);
                context.List("clients", [.. found.Clients.Select(ToRecord)], $"no client has used {topic} in the last five minutes");
                if (found.IsOnlyOwn)
                {
                    context.Info("only your own user's clients are shown; the others need Describe on the cluster");
                }

                if (found.UnreachableNodeIds.Count > 0)
                {
                    string nodes = string.Join(", ", found.UnreachableNodeIds);
                    context.Error($"no response from node {nodes}, so clients may be missing", "see: logbroker cluster nodes");
                    return ExitCode.Partial;
                }

                return ExitCode.Ok;
            },
        };
    }

    private static OutputRecord ToRecord(TopicClient client) => new()
    {
        { "user", client.User },
        { "clientId", client.ClientId },
        { "protocol", client.Protocol },
        { "writes", client.Writes, client.Writes ? Rate(client.BytesWrittenPerSecond) : "-" },
        { "reads", client.Reads, client.Reads ? Rate(client.BytesReadPerSecond) : "-" },
        { "bytesWrittenPerSecond", client.BytesWrittenPerSecond, null, false },
        { "bytesReadPerSecond", client.BytesReadPerSecond, null, false },
        { "connections", client.OpenConnections },
        { "hosts", client.Hosts },
        { "nodes", client.NodeIds },
    };

    private static string Rate(double bytesPerSecond) => $"{HumanSize.Bytes((long)bytesPerSecond)}/s";
}
