using System.CommandLine;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The arguments that the <c>queue</c> commands share: the queue, and a choice among its partitions.</summary>
internal sealed class QueueArguments
{
    public Argument<string> Queue { get; } = new("queue") { HelpName = "QUEUE", Description = "The queue." };

    public Option<string?> Topic { get; } = Options.Text("--topic", "-t", "TOPIC", "Only this topic of the queue.");

    public Option<string[]> Partitions { get; } = Options.Repeatable("--partition", "-p", "N", "Only these partitions: 0, 0,2 or 0-5.");

    public string NameIn(CommandContext context) => Checked(context.Arguments.GetRequiredValue(Queue));

    /// <exception cref="CliException">The name is empty or too long.</exception>
    public static string Checked(string name)
    {
        int bytes = Encoding.UTF8.GetByteCount(name);
        return bytes is 0 or > Limits.GroupNameBytesMax
            ? throw CliException.Usage($"the queue's name has {bytes} bytes; allowed: 1 to {Limits.GroupNameBytesMax}")
            : name;
    }

    /// <summary>Returns the partitions that <c>--topic</c> and <c>--partition</c> choose; without them all.</summary>
    /// <exception cref="CliException">The queue does not read one of them, or the topic is ambiguous.</exception>
    public QueuePartitionDescription[] Choose(CommandContext context, QueueDescription queue)
    {
        string? topic = context.Arguments.GetValue(Topic);
        string topics = string.Join(", ", queue.Definition.Topics);
        if (topic is not null && !queue.Definition.Topics.Contains(topic))
        {
            throw new CliException(ExitCode.NotFound, $"--topic: queue {queue.Name} does not read {topic}", $"it reads: {topics}");
        }

        QueuePartitionDescription[] all = [.. queue.Partitions.Where(p => topic is null || p.Topic == topic)];
        if (ConsumePlan.ParsePartitions(context.Arguments.GetRequiredValue(Partitions)) is not { } numbers)
        {
            return all;
        }

        if (all.DistinctBy(p => p.Topic).Count() != 1)
        {
            throw CliException.Usage($"--partition needs one topic, and queue {queue.Name} reads: {topics}", "add --topic TOPIC");
        }

        return Array.ConvertAll(numbers, number => Array.Find(all, p => p.Partition == number)
            ?? throw new CliException(ExitCode.NotFound, ErrorText.NoPartition(all[0].Topic, number, all.Length)));
    }

    /// <summary>Returns a filter for the dead letters of the chosen partitions.</summary>
    /// <exception cref="CliException">The choice is invalid, or the queue has no dead-letter topic.</exception>
    public Func<QueueDeadLetter, bool> ChooseDeadLetters(CommandContext context, QueueDescription queue)
    {
        if (queue.Definition.DeadLetterTopic is null)
        {
            throw new CliException(
                ExitCode.Conflict,
                $"queue {queue.Name} has no dead-letter topic, so it keeps no dead letters",
                $"set one with: logbroker queue alter {ShellCommandLine.Quoted(queue.Name)} --dead-letter-topic TOPIC");
        }

        HashSet<(string, int)> chosen = [.. Choose(context, queue).Select(p => (p.Topic, p.Partition))];
        return dead => chosen.Contains((dead.Letter.Topic, dead.Letter.Partition));
    }
}
