using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A member of a consumer group, made by <see cref="LogBrokerClient.CreateConsumer(string, string[])"/>. It joins the group at the first
/// request for records, shares the partitions of its topics with the other members, and continues where the group has committed. It
/// survives restarts of brokers and changes of leaders and coordinators.
/// <para>
/// With <see cref="CommitMode.Auto"/>, the default, asking for the next record proves the previous one: it counts as handled and may be
/// committed. If the handler throws or breaks out of the loop, its record stays unproven. It comes again, after a restart or in the next
/// enumeration, and neither it nor a later record is committed. So each record is handled at least once.
/// </para>
/// </summary>
/// <remarks>
/// Only one enumeration runs at a time. All other members are thread-safe. Do not dispose of the consumer in a rebalance callback.
/// </remarks>
public sealed class Consumer : IAsyncDisposable
{
    private readonly ConsumerCore _core;

    internal Consumer(LogBrokerClient client, ConsumerOptions options)
    {
        _core = new ConsumerCore(client, this, options);
    }

    /// <summary>The options that it was made with.</summary>
    public ConsumerOptions Options => _core.Options;

    /// <summary>The partitions that it holds now, by topic and number, without those that are being taken away.</summary>
    public IReadOnlyList<AssignedPartition> Assignment => _core.Holdings.Describe();

    /// <summary>Its id in the group; null before the first request for records.</summary>
    public string? MemberId => _core.Membership?.MemberId;

    internal ConsumerCore Core => _core;

    /// <summary>
    /// Reads records and waits for new ones until it is cancelled. The records of a partition come in order. A second enumeration continues
    /// after the last proven record.
    /// </summary>
    /// <param name="cancellationToken">
    /// Ends it, with <see cref="OperationCanceledException"/>. Records that were handled are proven.
    /// </param>
    /// <returns>Records whose bytes are valid until the next <c>MoveNextAsync</c>; see <see cref="ConsumedRecord.Copy"/>.</returns>
    /// <exception cref="PollIntervalExceededException">
    /// While enumerating: the next record was requested too late, and the consumer left the group.
    /// </exception>
    /// <exception cref="LogBrokerException">While enumerating: reading failed, or the group refuses the member.</exception>
    /// <exception cref="InvalidOperationException">Another enumeration is not finished.</exception>
    public IAsyncEnumerable<ConsumedRecord> ConsumeAsync(CancellationToken cancellationToken = default) =>
        new ConsumeSequence(_core, cancellationToken);

    /// <summary>
    /// Reads records in batches, from any of its partitions. Asking for the next batch proves the whole previous one; breaking out of the
    /// loop leaves it unproven. When a failure comes while a batch is being filled, the batch is returned first, and the next request
    /// throws.
    /// </summary>
    /// <param name="countMax">The most records of a batch, 1 to 1,000,000.</param>
    /// <param name="wait">
    /// How long a batch waits for more records after its first one; zero takes what is there. It does not wait longer when the group takes
    /// away a partition that is in the batch.
    /// </param>
    /// <param name="cancellationToken">Ends it, with <see cref="OperationCanceledException"/>.</param>
    /// <returns>Batches of at least one record, with memory of their own.</returns>
    public IAsyncEnumerable<IReadOnlyList<ConsumedRecord>> ConsumeBatchesAsync(
        int countMax, TimeSpan wait, CancellationToken cancellationToken = default) =>
        Batches(static record => record.Copy(), countMax, wait, cancellationToken);

    /// <summary>
    /// Commits now, durably on a majority.
    /// <para>
    /// With <see cref="CommitMode.Manual"/> it proves and commits everything that the consumer has returned, the current record or batch
    /// included. Call it in the code that handles records, after the handling. Records that are being gathered for the next batch do not
    /// count.
    /// </para>
    /// <para>
    /// With <see cref="CommitMode.Auto"/>, and within a rebalance callback, it commits only what is proven, like
    /// <see cref="CommitProvenAsync"/>.
    /// </para>
    /// </summary>
    /// <exception cref="CommitFailedException">Some offsets were not stored, for example of partitions that were taken away.</exception>
    /// <exception cref="LogBrokerException">Nothing was stored.</exception>
    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        bool provesHand = Options.CommitMode == CommitMode.Manual && !_core.Callbacks.IsInside;
        List<PendingCommit> inHand = provesHand ? _core.Holdings.Hand.ProveInHand() : [];
        var failures = new Dictionary<TopicPartition, LogBrokerException>();
        try
        {
            await CommitProvenAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (CommitFailedException e)
        {
            failures = new(e.Failures);
        }

        // What was lost while the caller had it in hand is committed by nobody: that must not look like success.
        foreach (PendingCommit gone in _core.Holdings.Gone(inHand))
        {
            failures.TryAdd(gone.Held.Id, NotHeld(gone.Held.Id));
        }

        if (failures.Count > 0)
        {
            throw new CommitFailedException(failures);
        }
    }

    /// <summary>
    /// Commits what is proven, durably on a majority: records before the last request for more, and those that <see cref="CommitAsync"/>
    /// has proven; never the current one. Use it from timers and other code that does not know how far the handling is.
    /// </summary>
    /// <exception cref="CommitFailedException">Some offsets were not stored, for example of partitions that were taken away.</exception>
    /// <exception cref="LogBrokerException">Nothing was stored.</exception>
    public Task CommitProvenAsync(CancellationToken cancellationToken = default) => _core.Committer.CommitAsync(
        () => _core.Holdings.Uncommitted(), _core.Calls.Options.RequestTimeout, cancellationToken);

    /// <summary>
    /// Returns no more records of these partitions until <see cref="Resume"/>. Partitions that the consumer does not hold are ignored.
    /// </summary>
    public void Pause(IEnumerable<TopicPartition> partitions)
    {
        ArgumentNullException.ThrowIfNull(partitions);
        foreach (TopicPartition id in partitions)
        {
            if (_core.Holdings.Find(id) is { } held)
            {
                _core.Holdings.Pause(held);
            }
        }
    }

    /// <summary>Continues with paused partitions, without a gap.</summary>
    public void Resume(IEnumerable<TopicPartition> partitions)
    {
        ArgumentNullException.ThrowIfNull(partitions);
        foreach (TopicPartition id in partitions)
        {
            if (_core.Holdings.Find(id) is { } held)
            {
                _core.Holdings.Resume(held);
            }
        }
    }

    /// <summary>
    /// Continues at another place of a partition that the consumer holds. That place is committed next. If the current record is of this
    /// partition, the next request does not prove it.
    /// </summary>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.NotAssigned"/> when it does not hold the partition.</exception>
    public async Task SeekAsync(TopicPartition partition, Position position, CancellationToken cancellationToken = default)
    {
        HeldPartition held = _core.Holdings.Find(partition) ?? throw NotHeld(partition);
        long offset = position.Value;
        if (position.Kind != PositionKind.Offset)
        {
            await _core.Metadata.GetAsync(partition.Topic, cancellationToken).ConfigureAwait(false);
            IReadOnlyList<ListedOffset> listed = await new OffsetLookup(_core.Calls, _core.Metadata)
                .ListAsync([(partition, position)], cancellationToken).ConfigureAwait(false);
            offset = listed[0].Offset;
        }

        _core.Holdings.Seek(held, offset);
    }

    /// <summary>
    /// Leaves the group at once, after committing what is proven with <see cref="CommitMode.Auto"/>. Others get its partitions without
    /// waiting for the end of its session, unless it has a <see cref="ConsumerOptions.GroupInstanceId"/>.
    /// <para>
    /// When nobody answers it gives up after about 10 seconds, without an exception. A callback that ignores its cancellation adds 10 more.
    /// </para>
    /// </summary>
    public ValueTask DisposeAsync() => new(_core.CloseAsync());

    internal IAsyncEnumerable<IReadOnlyList<T>> Batches<T>(
        Func<ConsumedRecord, T> convert, int countMax, TimeSpan wait, CancellationToken cancellation)
    {
        Check.Range(countMax, 1, 1_000_000, nameof(countMax));
        Check.Range(wait, TimeSpan.Zero, TimeSpan.FromHours(1), nameof(wait));
        return new BatchSequence<T>(_core, convert, countMax, wait, cancellation);
    }

    private LogBrokerException NotHeld(TopicPartition partition) => new(
        ErrorCode.NotAssigned, $"{partition} is not assigned to this member of group {ShownValue.Of(Options.GroupId)}")
    {
        Topic = partition.Topic,
        Partition = partition.Partition,
    };
}
