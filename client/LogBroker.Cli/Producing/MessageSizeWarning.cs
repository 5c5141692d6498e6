using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Warns when <c>max.message.bytes</c> exceeds the gRPC request limit. Not an error: Kafka clients can use it.</summary>
internal static class MessageSizeWarning
{
    private const string TopicKey = "max.message.bytes";
    private const string BrokerKey = "Limits:MaxRequestBytes";
    private const int RequestOverheadBytes = Limits.RequestBytesMax - Limits.BatchBytesMax;

    /// <summary>Checks a topic configuration that the broker has accepted.</summary>
    public static async Task WriteAsync(
        CommandContext context, LogBrokerClient client, IReadOnlyDictionary<string, string> config, CancellationToken ct)
    {
        if (!config.TryGetValue(TopicKey, out string? text) || !HumanUnits.TryParseBytes(text, out long bytes))
        {
            return;
        }

        if (bytes > Limits.BatchBytesMax)
        {
            bytes = Limits.BatchBytesMax;
            context.Info($"warning: {TopicKey} is {text}, but no batch can be larger than {HumanUnits.OfBytes(bytes)}");
        }

        try
        {
            string? limit = (await client.Cluster.ListConfigAsync(ct)).FirstOrDefault(e => e.Key == BrokerKey)?.Value;
            if (HumanUnits.TryParseBytes(limit, out long requestBytes) && bytes > requestBytes - RequestOverheadBytes)
            {
                context.Info(
                    $"warning: {TopicKey} is {text}, but the broker's {BrokerKey} of {limit} lets the SDK and this program send only "
                    + $"{HumanUnits.OfBytes(requestBytes - RequestOverheadBytes)}; "
                    + $"raise it to {HumanUnits.OfBytes(bytes + RequestOverheadBytes)} on every node");
            }
        }
        catch (LogBrokerException)
        {
            // A user who may create a topic may lack the permission to read the broker's configuration.
        }
    }
}
