using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>Counts of group, table and conditional append activity. A run in which nothing happened proves nothing.</summary>
/// <param name="GroupCommits">Acknowledged commits of members.</param>
/// <param name="Moves">Partitions that were given to another member than before.</param>
/// <param name="Fenced">Commits that were refused for their epoch or their member.</param>
/// <param name="TableResponses">Responses to table reads.</param>
/// <param name="ConditionsHeld">Conditional appends that were acknowledged.</param>
/// <param name="ConditionsRefused">Those whose condition did not hold.</param>
internal readonly record struct ClientCounts(
    long GroupCommits, long Moves, long Fenced, long TableResponses, long ConditionsHeld, long ConditionsRefused)
{
    /// <summary>Uses of a feature that older versions lack, in upgrades.</summary>
    public long FeatureUses { get; init; }

    public long TransactionsCommitted { get; init; }

    public long TransactionsAborted { get; init; }

    public long QueueDeliveries { get; init; }

    public long CancelledJobs { get; init; }

    public long ExpiredJobs { get; init; }

    public long DeadLetters { get; init; }

    public long QueueTakeovers { get; init; }

    public long Uploads { get; init; }

    public long Downloads { get; init; }

    public ClientCounts Plus(ClientCounts other) => new(
        GroupCommits + other.GroupCommits,
        Moves + other.Moves,
        Fenced + other.Fenced,
        TableResponses + other.TableResponses,
        ConditionsHeld + other.ConditionsHeld,
        ConditionsRefused + other.ConditionsRefused)
    {
        FeatureUses = FeatureUses + other.FeatureUses,
        TransactionsCommitted = TransactionsCommitted + other.TransactionsCommitted,
        TransactionsAborted = TransactionsAborted + other.TransactionsAborted,
        QueueDeliveries = QueueDeliveries + other.QueueDeliveries,
        CancelledJobs = CancelledJobs + other.CancelledJobs,
        ExpiredJobs = ExpiredJobs + other.ExpiredJobs,
        DeadLetters = DeadLetters + other.DeadLetters,
        QueueTakeovers = QueueTakeovers + other.QueueTakeovers,
        Uploads = Uploads + other.Uploads,
        Downloads = Downloads + other.Downloads,
    };

    public override string ToString() =>
        $"groups: {GroupCommits} commits, {Moves} partitions moved, {Fenced} commits fenced; tables: {TableResponses} answers; "
        + $"conditions: {ConditionsHeld} held, {ConditionsRefused} did not; "
        + $"transactions: {TransactionsCommitted} committed, {TransactionsAborted} not; "
        + $"queues: {QueueDeliveries} deliveries, {DeadLetters} dead letters, {ExpiredJobs} expired, {CancelledJobs} cancelled, "
        + $"{QueueTakeovers} takeovers; "
        + $"archive: {Uploads} uploads, {Downloads} downloads; upgrades: {FeatureUses} uses of a new feature";
}

/// <content>The features built on the log: groups, tables, conditional appends, transactions, queues.</content>
internal sealed partial class Simulation
{
    private readonly List<SimGroup> _groups = [];
    private readonly List<(SimGroup Group, GroupConsumer Consumer)> _members = [];
    private readonly List<TableReader> _tableReaders = [];
    private readonly List<ConditionalClient> _conditionals = [];

    private readonly List<TransactionalCopier> _copiers = [];
    private TransactionChecks? _transactions;
    private QueueWorkload? _queue;

    private bool HasTables => _swarm.TableReaders + _swarm.Conditionals > 0;

    private void BeginFeatures()
    {
        string[] topics = [.. _changes.Partitions.Select(p => p.Topic).Distinct()];
        for (int i = 0; i < _swarm.Groups; i++)
        {
            var group = new SimGroup(_cluster, $"members-{i}");
            _groups.Add(group);
            for (int m = 0; m < _swarm.Members; m++)
            {
                bool isClassic = m < _swarm.Classics;
                _members.Add((group, new GroupConsumer(_clients, group, topics, m, isClassic) { TrimmedUpto = _changes.TrimmedUpto }));
            }
        }

        _members.ForEach(m => m.Consumer.Begin());
        for (int i = 0; HasTables && i < 2 * _swarm.Conditionals; i++)
        {
            _conditionals.Add(new ConditionalClient(_clients, _changes.Tables[i % 2], i, countsKeys: i % 2 == 0));
        }

        for (int i = 0; i < _swarm.TableReaders; i++)
        {
            _tableReaders.Add(new TableReader(_clients, AnyTable) { TrimmedUpto = _changes.TrimmedUpto });
        }

        _conditionals.ForEach(c => c.Begin());
        _tableReaders.ForEach(r => r.Begin());
        if (_swarm.Transactions is { } mix)
        {
            _transactions = new TransactionChecks(_cluster);
            _copiers.AddRange(mix.Protocols.Select((protocol, i) =>
                new TransactionalCopier(_clients, _transactions, $"copier-{i}", protocol, _changes.Partitions, NewBatch)));
            _copiers.ForEach(c => c.Begin());
        }
    }

    private TopicPartition AnyTable() => _clients.Random.Pick(
        _swarm.Compacts && _clients.Random.Next(2) == 0 ? _changes.Partitions : _changes.Tables);

    private void EndFeatures()
    {
        _members.ForEach(m => m.Consumer.End());
        _conditionals.ForEach(c => c.End());
        _copiers.ForEach(c => c.End());
    }

    /// <summary>Requires each partition to have one owner in each group, which has committed the log end offset.</summary>
    private string? WhyFeaturesNotConverged()
    {
        if (_conditionals.Find(c => !c.IsDone) is { } conditional)
        {
            return conditional.Condition;
        }

        if (_copiers.Find(c => !c.IsDone) is { } copier)
        {
            return copier.Condition;
        }

        if (_members.Find(m => !m.Consumer.IsSettled) is { Consumer: { } unsettled })
        {
            return unsettled.Condition;
        }

        foreach (SimGroup group in _groups)
        {
            foreach (TopicPartition partition in _changes.Partitions)
            {
                int owners = _members.Count(m => m.Group == group && m.Consumer.Held.Contains(partition));
                Offset end = _cluster.Checks.Find(partition)?.CommittedEnd ?? Offset.Zero;
                SimGroupOffset known = group.Of(partition);
                if (owners != 1 || (known.Acknowledged < end.Value && end > Offset.Zero))
                {
                    return $"group {group.Name}: {partition} has {owners} owners, and is committed at {known.Acknowledged} of {end}";
                }
            }
        }

        return null;
    }

    /// <summary>Final checks: no record was skipped, and every successful conditional append is at its expected position.</summary>
    private void CheckFeatures()
    {
        _tableReaders.ForEach(r => r.End());
        _transactions?.RequireOutcomes();
        foreach (SimGroup group in _groups)
        {
            foreach (TopicPartition partition in _changes.Partitions)
            {
                Offset end = _cluster.Checks.Find(partition)!.CommittedEnd;
                Offset trimmed = _changes.TrimmedUpto(partition);
                if (group.Of(partition).ReadUpto < end && trimmed < end)
                {
                    throw new SimViolation(
                        "NothingIsSkipped", $"group {group.Name}: {partition} was read to {group.Of(partition).ReadUpto} of {end}");
                }
            }
        }

        for (int i = 0; i < _changes.Tables.Count; i++)
        {
            ConditionalClient.Check(_cluster.Checks.Find(_changes.Tables[i])!, countsKeys: i == 0);
        }
    }

    private ClientCounts FeatureCounts() => new(
        _groups.Sum(g => g.Commits),
        _groups.Sum(g => g.Moves),
        _groups.Sum(g => g.Fenced),
        _tableReaders.Sum(r => r.Responses),
        _conditionals.Sum(c => c.Held),
        _conditionals.Sum(c => c.Refused))
    {
        TransactionsCommitted = _transactions?.All.Count(t => t.IsCommitted == true) ?? 0,
        TransactionsAborted = _transactions?.All.Count(t => t.IsCommitted != true) ?? 0,
        QueueDeliveries = _queue?.Checks.Deliveries ?? 0,
        CancelledJobs = _queue?.Checks.All.Count(job => job.IsCancelled) ?? 0,
        ExpiredJobs = _queue?.Checks.Expired ?? 0,
        DeadLetters = _queue?.Checks.Dead.Sum(job => job.Deaths) ?? 0,
        QueueTakeovers = _queue?.Checks.Takeovers ?? 0,
        Uploads = _archive?.Checks.Uploads ?? 0,
        Downloads = _archive?.Downloads ?? 0,
    };
}
