using System.CommandLine;
using LogBroker.Client;
using LogBroker.Mirror;
using LogBroker.Mirror.Promoting;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>mirror promote</c>: its options and its result.</summary>
internal sealed class MirrorPromoteCommand
{
    private const int NamesShownMax = 10;

    private readonly MirrorArguments _shared = new();
    private readonly Option<bool> _force = Options.Switch("--force", null, "The source is lost: give up the records that were not copied.");
    private readonly Option<bool> _yes = new ChangeConfirmation().Yes;
    private readonly Option<long?> _gap = Options.Number(
        "--gap", null, "N", "With --force: offsets to skip, more than were lost. Default: a billion.", 0, Limits.ImportOffsetsMax);

    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        var it = new MirrorPromoteCommand();
        MirrorArguments shared = it._shared;
        shared.Source.Arity = ArgumentArity.ZeroOrOne;
        return new CliCommand("promote", "End the mirroring of topics, so that they accept producers.")
        {
            Arguments = { shared.Source },
            Options =
            {
                shared.Config, shared.Topics, shared.ExcludedTopics, shared.Groups, shared.Registry, shared.RegistryAuthority,
                shared.NoSchemas, it._force, it._gap, it._yes,
            },
            Examples =
            [
                ("mirror promote kafka1:9092", "after the source's producers and consumers have stopped"),
                ("mirror promote kafka1:9092 --topics orders", "one topic"),
                ("mirror promote --force", "the source is lost"),
            ],
            Details = "Refuses while the source receives records, has an open transaction, or is ahead of the copy\n"
                + "or of a group that has moved. Safe to repeat.",
            Run = MirrorArguments.WithExitCodes(it.RunAsync),
        };
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        PromotedPartition[] promoted = await PromoteAsync(context, ct);
        context.Output.List("partitions", promoted.Select(p => new OutputRecord
        {
            { "topic", p.Partition.Topic },
            { "partition", p.Partition.Partition },
            { "copiedUntil", p.CopiedEnd },
            { "nextOffset", p.NextOffset },
            { "lastRecordMs", p.LastTimestampMs, p.LastTimestampMs is { } ms ? TimestampText.Of(ms) : "" },
        }));
        context.Host.Stdout.Flush();
        int topics = promoted.DistinctBy(p => p.Partition.Topic).Count();
        context.Info(topics == 0
            ? "the selected topics already accept producers; none was changed"
            : $"promoted {HumanSize.Counted(topics, "topic")}; restart the clients with this cluster's address");
        return ExitCode.Ok;
    }

    private async Task<PromotedPartition[]> PromoteAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult given = context.Arguments;
        MirrorOptions options = _shared.Read(context);
        bool isForced = given.GetValue(_force);
        Task ConfirmAsync(string[] topics) => context.ConfirmAsync(
            given.GetValue(_yes),
            $"promote {string.Join(", ", topics.Take(NamesShownMax))}"
            + (topics.Length > NamesShownMax ? $" and {topics.Length - NamesShownMax} more" : "")
            + (isForced ? "? Records and trims that were not yet copied are lost." : "? Nothing more is copied afterwards."),
            ct);
        if (!isForced)
        {
            Options.RejectIfGiven(given, [_gap], "needs --force");
            return await _shared.ConnectAsync(context, options, clusters => new Promotion(clusters).RunAsync(ConfirmAsync, ct), ct);
        }

        // The source is ignored here. A topic's name in its place would promote all topics.
        if (given.GetValue(_shared.Source) is { } source && !source.Contains(':'))
        {
            throw CliException.Usage($"{ShownValue.Of(source)} is not the source's HOST:PORT", "select topics with --topics");
        }

        await using LogBrokerClient target = MirrorArguments.CreateTarget(context);
        return await new ForcedPromotion(target, options, given.GetValue(_gap) ?? ForcedPromotion.GapDefault).RunAsync(ConfirmAsync, ct);
    }
}
