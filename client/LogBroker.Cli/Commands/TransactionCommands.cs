using System.CommandLine;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>transaction list</c>, <c>describe</c> and <c>abort</c>.</summary>
internal static class TransactionCommands
{
    /// <summary>Creates the command group.</summary>
    public static CliCommand Create() => new("transaction", "Inspect transactions, and abort one.") { List(), Describe(), Abort() };

    /// <summary>Validates a transactional id by the broker's rules.</summary>
    /// <exception cref="CliException">The id is invalid.</exception>
    public static string CheckedId(string id)
    {
        int bytes = Encoding.UTF8.GetByteCount(id);
        return bytes is 0 or > short.MaxValue
            ? throw CliException.Usage($"the transactional id has {bytes} bytes, but needs 1 to {short.MaxValue}")
            : id;
    }

    /// <summary>Reports on stderr the open transactions that block a group's read-committed consumers.</summary>
    public static async Task ReportBlockingTransactionsAsync(
        CommandContext context, LogBrokerClient client, GroupDescription group, CancellationToken ct)
    {
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
            limit.CancelAfter(context.Host.NodeTimeout);
            foreach (BlockingTransaction open in await BlockingTransaction.ListAsync(client, group, context.Host.Time, limit.Token))
            {
                context.Info(
                    $"reading of {string.Join(", ", open.Partitions)} waits for the transaction of {ShownValue.Of(open.TransactionalId)}, "
                    + $"open for {HumanSize.Duration(open.Age)}; it is aborted after {HumanSize.Duration(open.Timeout)}");
            }
        }
        catch (Exception e) when (e is LogBrokerException || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            // The group's description is complete without this hint.
        }
    }

    private static Argument<string> Id() => new("id") { HelpName = "ID", Description = "The transactional id." };

    private static CliCommand List()
    {
        Option<bool> open = Options.Switch("--open", null, "Only ids whose transaction is open, or has not ended in all its partitions.");
        return new CliCommand("list", "List transactional ids, from all nodes.")
        {
            Options = { open },
            Examples = [("transaction list", "id, state, producer, age"), ("transaction list --open", "those that block readers")],
            Run = async (context, ct) =>
            {
                await using LogBrokerClient client = context.CreateClient();
                bool onlyOpen = context.Arguments.GetValue(open);
                IReadOnlyList<TransactionDescription> all = await client.Transactions.ListAsync(onlyOpen, ct);
                context.List(
                    "transactions", [.. all.Select(t => Summary(t, context))], onlyOpen ? "no open transactions" : "no transactional ids");
                return ExitCode.Ok;
            },
        };
    }

    private static CliCommand Describe()
    {
        Argument<string> id = Id();
        return new CliCommand("describe", "Show a transactional id, and the partitions of its open transaction.")
        {
            Arguments = { id },
            Examples = [("transaction describe billing-1", "state, age, timeout, partitions")],
            Run = async (context, ct) =>
            {
                string name = CheckedId(context.Arguments.GetRequiredValue(id));
                await using LogBrokerClient client = context.CreateClient();
                context.Output.Single(Details(await client.Transactions.DescribeAsync(name, ct), context));
                return ExitCode.Ok;
            },
        };
    }

    private static CliCommand Abort()
    {
        Argument<string> id = Id();
        Option<bool> yes = Options.Switch("--yes", "-y", "Do not ask.");
        return new CliCommand("abort", "Abort an open transaction in all its partitions, and fence its producer.")
        {
            Arguments = { id },
            Options = { yes },
            Examples = [("transaction abort billing-1", "unblocks its readers now, instead of at its timeout")],
            Run = async (context, ct) =>
            {
                string name = CheckedId(context.Arguments.GetRequiredValue(id));
                await using LogBrokerClient client = context.CreateClient();
                TransactionDescription before = await client.Transactions.DescribeAsync(name, ct);
                if (before.State == TransactionState.Ongoing)
                {
                    await context.ConfirmAsync(
                        context.Arguments.GetValue(yes),
                        $"abort the transaction of {ShownValue.Of(name)}? Its producer must be restarted.", ct);
                    before = await client.Transactions.AbortAsync(name, ct);
                }

                bool isAborted = before.State == TransactionState.Ongoing;
                context.ReportResult(
                    new OutputRecord { { "transactionalId", name }, { "aborted", isAborted } },
                    isAborted
                        ? $"aborted the transaction of {ShownValue.Of(name)} in {HumanSize.Counted(before.Partitions.Count, "partition")}"
                        : $"{ShownValue.Of(name)} has no open transaction; nothing was changed");
                return ExitCode.Ok;
            },
        };
    }

    private static OutputRecord Summary(TransactionDescription transaction, CommandContext context)
    {
        TimeSpan? age = TransactionAge.Of(transaction, context.Host.Time);
        return new OutputRecord
        {
            { "transactionalId", transaction.TransactionalId },
            { "state", RuleOptions.KebabCaseName(transaction.State) },
            { "producerId", OutputText.Plain(transaction.ProducerId) }, // as text, because it is too large for JavaScript's numbers
            { "producerEpoch", transaction.ProducerEpoch },
            { "openMs", (long?)age?.TotalMilliseconds, age is null ? "" : HumanSize.Duration(age.Value) },
            { "timeoutMs", (long)transaction.Timeout.TotalMilliseconds, HumanSize.Duration(transaction.Timeout) },
        };
    }

    private static OutputRecord Details(TransactionDescription transaction, CommandContext context)
    {
        OutputRecord record = Summary(transaction, context);
        record.Add("partitions",
            transaction.Partitions.Select(p => new OutputRecord { { "topic", p.Topic }, { "partition", p.Partition } }).ToArray());
        return record;
    }
}
