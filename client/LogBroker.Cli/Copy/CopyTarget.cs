using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The topic that <c>topic copy</c> writes to: found and checked, or created like the source.</summary>
internal sealed class CopyTarget(CommandContext context, LogBrokerClient client, string name)
{
    /// <summary>The context with the target cluster's connection.</summary>
    public CommandContext Context => context;

    /// <summary>The client of the target cluster.</summary>
    public LogBrokerClient Client => client;

    /// <summary>The topic.</summary>
    public string Name => name;

    /// <summary>True when each record goes to the partition of the same number.</summary>
    public required bool KeepsPartitions { get; init; }

    /// <summary>True when the copy may add partitions and lift limits: it created the topic, or <c>--alter-target</c> is given.</summary>
    public bool MayAlter { get; set; }

    /// <summary>The topic id. Before <see cref="PrepareAsync"/> it is the expected id, or null for any.</summary>
    public string? Id { get; set; }

    /// <summary>The topic settings that can reject records.</summary>
    public TargetLimits Limits { get; } = new(context, client, name);

    /// <summary>Ensures that the topic exists and is compatible.</summary>
    /// <param name="source">The source topic.</param>
    /// <param name="sourceCluster">The id of its cluster.</param>
    /// <param name="mayHaveRecords">False prompts before appending to a topic that has records.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <exception cref="CliException">The topic is incompatible, or its cluster returns an error.</exception>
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
            Limits.LoadConfig(target);
            Check(source, target, isSameCluster);
            long records = target.Partitions.Sum(p => p.Records);
            if (records > 0 && !mayHaveRecords)
            {
                context.Info($"topic {name} has {HumanSize.Counted(records, "record")} already");
                await context.ConfirmAsync(isYes: false, "append the copies after them?", ct);
            }

            Id = target.TopicId;
            if (target.Partitions.Count < source.Partitions.Count)
            {
                await GrowAsync(source.Name, source.Partitions.Count, ct);
            }
        }
        catch (LogBrokerException e)
        {
            throw WrapFailure(e, "");
        }
    }

    /// <summary>Ensures that the target has at least as many partitions as the source.</summary>
    /// <exception cref="CliException">It has too few and may not be altered, or its cluster returns an error.</exception>
    public async Task GrowAsync(string source, int partitions, CancellationToken ct)
    {
        try
        {
            int actual = KeepsPartitions ? (await client.Topics.GetAsync(name, ct)).Partitions.Count : partitions;
            if (actual < partitions)
            {
                if (!MayAlter)
                {
                    throw PartitionMismatch(source, partitions, actual);
                }

                await client.Topics.AddPartitionsAsync(name, partitions, validateOnly: false, ct);
                context.Info($"added {HumanSize.Counted(partitions - actual, "partition")} to topic {name}");
            }
        }
        catch (LogBrokerException e)
        {
            throw WrapFailure(e, "");
        }
    }

    /// <summary>Prefixes a failure with the target's name, so that it is not mistaken for a failure of the source.</summary>
    public CliException WrapFailure(LogBrokerException failure, string what) => new(
        ErrorText.ExitOf(failure),
        $"target {name}: {what}{ErrorText.Of(failure, context)}",
        failure is OutcomeUnknownException { Partition: not null }
            ? null // the resume hint says what to do
            : ErrorText.HintOf(failure, context)?.Replace("with -s ", "with --to-servers ", StringComparison.Ordinal));

    private async Task<TopicDescription?> FindAsync(CancellationToken ct)
    {
        try
        {
            await using var survey = new TopicSurvey(client, context.CreateQuickClient());
            return await survey.GetAsync(name, ct);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            return null;
        }
    }

    private async Task<TopicDescription> CreateAsync(TopicDescription source, bool isSameCluster, CancellationToken ct)
    {
        // Another cluster has other defaults. Two timestamp settings are skipped: they would overwrite or reject older timestamps.
        // So is schema enforcement, because the records' schemas are not registered under the subjects of the new topic.
        ILookup<bool, TopicConfigEntry> isCopied = source.Config
            .Where(c => !EnforcesSchemas(c))
            .Where(c => c.Key is not (MirrorsAdmin.SourceKey or MirrorsAdmin.OriginsKey or MirrorsAdmin.PromotedFromKey))
            .Where(c => c.Key != MisplacedRecords.ConfigKey || KeepsPartitions)
            .Where(c => c.Origin == ConfigOrigin.Topic || (c.Origin is ConfigOrigin.Broker or ConfigOrigin.Cluster && !isSameCluster))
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
        context.Info(
            $"created topic {name} with {HumanSize.Counted(created.Partitions.Count, "partition")} and the configuration of {source.Name}"
            + (leftOut.Length > 0 ? $", but without {leftOut}, so that records keep their times" : ""));
        if (source.Config.Any(EnforcesSchemas))
        {
            context.Info($"topic {name} does not enforce schemas as {source.Name} does; register its subjects, then switch that on");
        }

        return created;

        static bool EnforcesSchemas(TopicConfigEntry entry) => entry is
        {
            Key: "confluent.key.schema.validation" or "confluent.value.schema.validation" or "schema.content.validation",
            Value: "true",
        };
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

        if (KeepsPartitions && MisplacedRecords.IsMarked(source) && MisplacedRecords.MayBeCompacted(target)
            && !MisplacedRecords.IsMarked(target))
        {
            throw new CliException(
                ExitCode.Conflict,
                $"topic {source.Name} has keys outside their partitions, which the table {name} would not find",
                $"--repartition chooses each record's partition by its key; or set {MisplacedRecords.ConfigKey}=true on the target");
        }

        if (Limits.UsesAppendTime)
        {
            context.Info($"warning: topic {name} has {TargetLimits.TypeKey}=LogAppendTime, so the copies get the current time");
        }
    }

    private CliException PartitionMismatch(string source, int partitions, int actual) => new(
        ExitCode.Conflict,
        $"topic {source} has {HumanSize.Counted(partitions, "partition")}, the target {name} has {actual}",
        "--repartition chooses each record's partition by its key" + (actual < partitions ? "; --alter-target adds partitions" : ""));
}
