using System.CommandLine;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary><c>produce --ttl</c>.</summary>
internal sealed class ExpiryOption
{
    public Option<string?> Ttl { get; } = Options.Text(
        "--ttl", null, "DURATION", "Queues make a record a dead letter if no worker has started it this long after it is due.");

    /// <summary>Returns a function that makes the records of a source expire; without the option it returns the same source.</summary>
    /// <exception cref="CliException">The value is malformed.</exception>
    public async Task<Func<IRecordSource, IRecordSource>> ReadAsync(CommandContext context, string topic, CancellationToken ct)
    {
        if (context.Arguments.GetValue(Ttl) is not { } text)
        {
            return source => source;
        }

        TimeSpan ttl = DurationText.Parse(text, Ttl.Name);
        await WarnOfIgnoringQueuesAsync(context, topic, ct);
        return source => new ExpiringSource(source, ttl, context.Host.Time);
    }

    /// <summary>Says nothing if the queues cannot be listed.</summary>
    private static async Task WarnOfIgnoringQueuesAsync(CommandContext context, string topic, CancellationToken ct)
    {
        try
        {
            await using LogBrokerClient client = context.CreateQuickClient();
            await foreach (QueueDefinition queue in client.Queues.ListAsync(ct).Where(queue => queue.Topics.Contains(topic)))
            {
                if (!bool.TryParse(queue.ValueOf(QueueSetting.Expiry), out bool obeys) || !obeys)
                {
                    string name = OutputText.EscapeControlChars(queue.Name);
                    context.Info($"warning: queue {name} ignores --ttl, and delivers these records however late; change that with: "
                        + $"logbroker queue alter {ShellCommandLine.Quoted(name)} --set {QueueSetting.Expiry}=true");
                }
            }
        }
        catch (LogBrokerException)
        {
            // The producer reports a broker that is unreachable.
        }
    }
}
