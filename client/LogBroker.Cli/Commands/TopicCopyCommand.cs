using System.CommandLine;
using LogBroker.Client;
using LogBroker.Mirror.Rates;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>topic copy</c>: its options; <see cref="CopyRun"/> does the work.</summary>
internal sealed class TopicCopyCommand
{
    private const string Help =
        """
        Preserves keys, values, headers, timestamps, tombstones, partitions and the order in each partition, but not offsets.
        A missing target is created with the partitions and the configuration of the source. Positions are as in consume.
        Ctrl-C prints the command that resumes the copy. With --state the same command resumes it, also after a crash.
        """;

    private readonly Argument<string> _source = new("source") { HelpName = "SOURCE", Description = "The topic to read." };
    private readonly Argument<string> _target = new("target") { HelpName = "TARGET", Description = "The topic to write." };
    private readonly RangeOptions _range = new();
    private readonly Option<bool> _follow = Options.Switch("--follow", "-F", "Copy new records too, until Ctrl-C.");
    private readonly Option<string?> _toProfile = Options.Text("--to-profile", null, "NAME", "The profile of the target's cluster.");
    private readonly Option<string?> _toServers = Options.Text(
        "--to-servers", null, "HOST:PORT,…", "The target's cluster. The TLS options and credentials of the source are not used for it.");

    private readonly Option<bool> _repartition =
        Options.Switch("--repartition", null, "Repartition by key, for a target with a different partition count.");

    private readonly Option<string?> _partitioner = Options.Choice(
        "--partitioner", null, "NAME", "With --repartition: that of the topic's writers, murmur2 (Java; default), crc32 or fnv1a.",
        [.. StockPartitioners.Names]);

    private readonly Option<bool> _alterTarget = Options.Switch(
        "--alter-target", null, "Add missing partitions, and temporarily lift limits that reject a record. Implied for a new target.");

    private readonly Option<bool> _noSchemas =
        Options.Switch("--no-schemas", null, "Copy records even if their schema id means another schema in the target's cluster.");

    private readonly Option<string?> _state = Options.Text("--state", null, "FILE", "Save progress to this file, and resume from it.");
    private readonly Option<string?> _rate = ProduceCommand.RateOption();
    private readonly Option<string?> _compression = ProduceCommand.CompressionOption();
    private readonly Option<bool> _yes = Options.Switch("--yes", "-y", "Do not ask when the target has records already.");

    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        var it = new TopicCopyCommand();
        return new CliCommand("copy", "Copy records to another topic, in the same or another cluster.")
        {
            Arguments = { it._source, it._target },
            Options =
            {
                it._range.From, it._range.Until, it._range.Partitions, it._follow, it._toProfile, it._toServers, it._repartition,
                it._partitioner, it._rate, it._compression, it._alterTarget, it._noSchemas, it._state, it._yes,
            },
            Examples =
            [
                ("topic copy orders orders-backup", "everything"),
                ("topic copy orders orders --to-profile test --from @-1h", "the last hour, to another cluster"),
                ("topic copy orders orders-wide --repartition --follow", "to a topic with more partitions, including new records"),
            ],
            Details = Help,
            Run = it.RunAsync,
        };
    }

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult given = context.Arguments;
        ConsumePlan plan = _range.Read(context, given.GetValue(_follow));
        string? statePath = given.GetValue(_state);
        if (statePath is "" || (statePath is not null && plan.Until is { Kind: PositionKind.Timestamp }))
        {
            throw CliException.Usage(
                statePath is "" ? "--state needs the name of a file" : "--state keeps offsets, so it excludes a time in --until");
        }

        bool repartitions = given.GetValue(_repartition);
        if (!repartitions)
        {
            Options.RejectIfGiven(given, [_partitioner], "needs --repartition");
        }

        RatePacer? pacer = given.GetValue(_rate) is { } rate ? new(RecordRate.Parse(rate).RecordsPerSecond, context.Host.Time) : null;
        var options = new ProducerOptions
        {
            Compression = ProduceCommand.CompressionOf(given.GetValue(_compression)),
            CompressOversizedRecords = true,
            Partitioner = StockPartitioners.Find(given.GetValue(_partitioner)) ?? KeyPartitioner.Instance,
            DeliveryTimeout = context.Timeout ?? TimeSpan.FromMinutes(2),
        };
        CommandContext targetContext = (given.GetValue(_toServers) ?? given.GetValue(_toProfile)) is null
            ? context
            : context.WithConnection(ConnectionResolver.OfOtherCluster(context, given.GetValue(_toServers), given.GetValue(_toProfile)));

        await using LogBrokerClient client = context.CreateRetryingClient();
        await using LogBrokerClient targetClient = targetContext.CreateRetryingClient();
        TopicDescription source = await client.Topics.GetAsync(given.GetRequiredValue(_source), ct);
        var target = new CopyTarget(targetContext, targetClient, given.GetRequiredValue(_target))
        {
            KeepsPartitions = !repartitions,
            MayAlter = given.GetValue(_alterTarget),
        };
        if (statePath is not null && CopyState.Load(statePath, source.TopicId) is { TargetId: not null } state)
        {
            plan = Resumed(plan, state, context);
            target.Id = state.TargetId;
            target.MayAlter |= state.AltersTarget;
            target.Limits.Originals = state.Restore;
        }

        var run = new CopyRun(context, client, source, plan, target)
        {
            Pacer = pacer,
            StatePath = statePath,
            Schemas = targetContext == context || given.GetValue(_noSchemas) ? null : new(context, client.Schemas, targetClient.Schemas),
            Misplaced = repartitions && MisplacedRecords.MayBeCompacted(source) ? new(source, options.Partitioner) : null,
        };
        if (run.Misplaced is not null && MisplacedRecords.IsMarked(source) && given.GetValue(_partitioner) is null)
        {
            await run.Misplaced.CheckPartitionerAsync(client, ct);
        }

        await run.PlanAsync(ct);
        bool resumes = plan.Offsets.Count > 0;
        await target.PrepareAsync(source, (await client.Cluster.GetMetadataAsync(null, ct)).ClusterId, resumes || given.GetValue(_yes), ct);
        return await run.RunAsync(options, ct);
    }

    private static ConsumePlan Resumed(ConsumePlan plan, CopyState state, CommandContext context)
    {
        var saved = ConsumePlan.Parse(state.From, null, [], follows: false, context.Host.Time);
        return plan.Partitions is null || plan.Partitions.SequenceEqual(saved.Offsets.Keys.Order())
            ? plan with { From = saved.From, Offsets = saved.Offsets, ReadsUnlistedPartitions = saved.ReadsUnlistedPartitions }
            : throw CliException.Usage("--state: the file's partitions differ from those of --partition", StateFile.OtherFileHint);
    }
}
