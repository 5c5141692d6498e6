using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The topic that <c>topic copy</c> writes to: found and checked, or created like the source.</summary>
internal sealed class CopyTarget(CommandContext context, LogBrokerClient client, string name)
{
    /// <summary>Has the connection to its cluster.</summary>
    public CommandContext Context => context;

    /// <summary>Of its cluster.</summary>
    public LogBrokerClient Client => client;

    /// <summary>The topic.</summary>
    public string Name => name;

    /// <summary>True when each record goes to the partition of the same number.</summary>
    public required bool KeepsPartitions { get; init; }

    /// <summary>True when the copy may add partitions and lift limits: it created the topic, or <c>--alter-target</c> says so.</summary>
    public bool MayAlter { get; set; }

    /// <summary>The id of the topic; before <see cref="PrepareAsync"/> the one that it must have, or null for any.</summary>
    public string? Id { get; set; }

    /// <summary>The settings by which it refuses records.</summary>
    public TargetLimits Limits { get; } = new(context, client, name);

    /// <summary>Makes sure that it is there and fits.</summary>
    /// <param name="source">What is copied.</param>
    /// <param name="sourceCluster">The id of its cluster.</param>
    /// <param name="mayHaveRecords">False asks before records are added to others.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="CliException">It does not fit, or its cluster refuses.</exception>
    public async Task PrepareAsync(TopicDescription source, string sourceCluster, bool mayHaveRecords, CancellationToken ct)
    {
        try
        {
            bool isSameCluster = (await client.Cluster.GetMetadataAsync(null, ct)).ClusterId == sourceCluster;
            TopicDescription? found = await FindAsync(ct);
            if (Id is not null && found?.TopicId != Id)
            {
                throw CliException.Usage("--state: the file is for another target, or for one that was deleted", StateFile.OtherFileHint);
            }

            TopicDescription target = found ?? await CreateAsync(source, isSameCluster, ct);
            MayAlter |= found is null;
            Limits.Learn(target);
            Check(source, target, isSameCluster);
            long records = target.Partitions.Sum(p => p.HighWatermark - p.LogStartOffset);
            if (records > 0 && !mayHaveRecords)
            {
                context.Note($"topic {name} has {HumanSize.Counted(records, "record")} already");
                await context.ConfirmAsync(isYes: false, "add the copies behind them?", ct);
            }

            Id = target.TopicId;
            if (target.Partitions.Count < source.Partitions.Count)
            {
                await GrowAsync(source.Name, source.Partitions.Count, ct);
            }
        }
        catch (LogBrokerException e)
        {
            throw Failure(e, "");
        }
    }

    /// <summary>Makes sure that it has a partition for each of the source.</summary>
    /// <exception cref="CliException">It has too few and may not be altered, or its cluster refuses.</exception>
    public async Task GrowAsync(string source, int partitions, CancellationToken ct)
    {
        try
        {
            if (KeepsPartitions && (await client.Topics.GetAsync(name, ct)).Partitions.Count is var own && own < partitions)
            {
                _ = MayAlter
                    ? await client.Topics.AddPartitionsAsync(name, partitions, validateOnly: false, ct)
                    : throw PartitionMismatch(source, partitions, own);
                context.Note($"added {HumanSize.Counted(partitions - own, "partition")} to topic {name}");
            }
        }
        catch (LogBrokerException e)
        {
            throw Failure(e, "");
        }
    }

    /// <summary>A failure in words that cannot be taken for one of the source.</summary>
    public CliException Failure(LogBrokerException failure, string what) => new(
        ErrorText.ExitOf(failure),
        $"target {name}: {what}{ErrorText.Of(failure, context)}",
        failure is OutcomeUnknownException { Partition: not null }
            ? null // the command that goes on says what to do
            : ErrorText.HintOf(failure, context)?.Replace("with -s ", "with --to-servers ", StringComparison.Ordinal));

    private async Task<TopicDescription?> FindAsync(CancellationToken ct)
    {
        try
        {
            await using var survey = new TopicSurvey(context, client);
            return await survey.GetAsync(name, ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            return null;
        }
    }

    private async Task<TopicDescription> CreateAsync(TopicDescription source, bool isSameCluster, CancellationToken ct)
    {
        // Another cluster has other defaults. Two rules for timestamps would replace or refuse those of all older records.
        ILookup<bool, TopicConfigEntry> isCopied = source.Config
            .Where(c => c.Origin == ConfigOrigin.Topic || (c.Origin == ConfigOrigin.Broker && !isSameCluster))
            .ToLookup(c => c.Key is not (TargetLimits.TypeKey or TargetLimits.BeforeKey));
        TopicDescription created = await client.Topics.CreateAsync(
            name,
            spec =>
            {
                spec.Partitions = source.Partitions.Count;
                spec.ReplicationFactor = isSameCluster ? source.ReplicationFactor : 0;
                foreach (TopicConfigEntry entry in isCopied[true])
                {
                    spec.Config[entry.Key] = entry.Value;
                }
            },
            validateOnly: false,
            ct);
        string leftOut = string.Join(", ", isCopied[false].Select(c => $"{c.Key}={c.Value}"));
        context.Note(
            $"created topic {name} with {HumanSize.Counted(created.Partitions.Count, "partition")} and the configuration of {source.Name}"
            + (leftOut.Length > 0 ? $", but without {leftOut}, so that records keep their times" : ""));
        return created;
    }

    private void Check(TopicDescription source, TopicDescription target, bool isSameCluster)
    {
        if (isSameCluster && target.TopicId == source.TopicId)
        {
            throw CliException.Usage(
                $"topic {name} cannot be copied into itself", "name another topic, or another cluster with --to-profile or --to-servers");
        }

        int missing = source.Partitions.Count - target.Partitions.Count;
        if (KeepsPartitions && (missing < 0 || (missing > 0 && !MayAlter)))
        {
            throw PartitionMismatch(source.Name, source.Partitions.Count, target.Partitions.Count);
        }

        if (Limits.UsesAppendTime)
        {
            context.Note($"warning: topic {name} has {TargetLimits.TypeKey}=LogAppendTime, so the copies get the time of now");
        }
    }

    private CliException PartitionMismatch(string source, int partitions, int own) => new(
        ExitCode.Conflict,
        $"topic {source} has {HumanSize.Counted(partitions, "partition")}, the target {name} has {own}",
        "--repartition chooses each record's partition anew, by its key" + (own < partitions ? "; --alter-target adds partitions" : ""));
}
