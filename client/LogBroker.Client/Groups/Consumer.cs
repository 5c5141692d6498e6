using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A member of a consumer group, created by <see cref="LogBrokerClient.CreateConsumer(string, string[])"/>. It joins the group on the first
/// request for records, shares the partitions of its topics with the other members, and resumes at the group's committed offsets. It
/// survives broker restarts and leader and coordinator changes.
/// <para>
/// With <see cref="CommitMode.Auto"/>, the default, requesting the next record marks the previous one as processed ("proven"), so it may be
/// committed. If your code throws or breaks out of the loop, the current record is not marked. It is redelivered after a restart or in the
/// next enumeration, and neither it nor a later record is committed. Delivery is therefore at least once.
/// </para>
/// </summary>
/// <remarks>Only one enumeration may run at a time; all else is thread-safe. Do not dispose of it in a rebalance callback.</remarks>
public sealed class Consumer : IAsyncDisposable
{
    private readonly ConsumerCore _core;

    internal Consumer(LogBrokerClient client, ConsumerOptions options)
    {
        _core = new ConsumerCore(client, this, options);
    }

    /// <summary>The options that the consumer was created with.</summary>
    public ConsumerOptions Options => _core.Options;

    /// <summary>The assigned partitions, ordered by topic and number, excluding those that are being revoked.</summary>
    public IReadOnlyList<AssignedPartition> Assignment => _core.Partitions.Describe();

    /// <summary>The member id in the group; null before the first request for records.</summary>
    public string? MemberId => _core.Membership?.MemberId;

    internal ConsumerCore Core => _core;

    /// <summary>
    /// Reads records, waiting for new ones, until it is cancelled. The records of a partition arrive in order. A second enumeration
    /// continues after the last processed record.
    /// </summary>
    /// <remarks>
    /// By default, requesting a record marks the previous one as processed. <c>Parallel.ForEachAsync</c>, a channel or a list requests
    /// records before the earlier ones are finished, so commits would pass a record that fails. Use <see cref="CommitMode.WhenDone"/> and
    /// <see cref="MarkDone"/> with them, or use <see cref="LogBrokerClient.HandleAsync"/>.
    /// </remarks>
    /// <param name="cancellationToken">Throws <see cref="OperationCanceledException"/>. Finished records count as processed.</param>
    /// <returns>Records whose bytes stay valid, unless <see cref="ReadOptions.ReuseBuffers"/> is set.</returns>
    /// <exception cref="PollIntervalExceededException">
    /// While enumerating: the next record was requested too late, and the consumer left the group.
    /// </exception>
    /// <exception cref="RecordsDeletedException">
    /// While enumerating: records were deleted before the group got to them. The next enumeration continues after them.
    /// </exception>
    /// <exception cref="LogBrokerException">While enumerating: reading failed, or the group rejects the member.</exception>
    /// <exception cref="InvalidOperationException">Another enumeration is not finished.</exception>
    public IAsyncEnumerable<ConsumedRecord> ConsumeAsync(CancellationToken cancellationToken = default) =>
        new ConsumeSequence(_core, Options.Read.ReuseBuffers && Options.CommitMode != CommitMode.WhenDone, cancellationToken);

    /// <summary>
    /// Reads records in batches that may span partitions. Requesting the next batch marks the whole previous one as processed; breaking out
    /// of the loop does not. If an error occurs while a batch is being filled, the batch is returned and the next request throws.
    /// </summary>
    /// <param name="countMax">The maximum number of records per batch, 1 to 1,000,000.</param>
    /// <param name="wait">
    /// How long to wait for more records after the first of a batch; zero returns what is available. The wait ends early if a partition in
    /// the batch is revoked.
    /// </param>
    /// <param name="cancellationToken">Stops the enumeration with <see cref="OperationCanceledException"/>.</param>
    /// <returns>Non-empty batches whose records own their memory.</returns>
    public IAsyncEnumerable<IReadOnlyList<ConsumedRecord>> ConsumeBatchesAsync(
        int countMax, TimeSpan wait, CancellationToken cancellationToken = default) =>
        Batches(static (record, _, _) => ValueTask.FromResult(record.Copy()), countMax, wait, cancellationToken);

    /// <summary>
    /// Commits offsets now and waits until they are durable on a majority of replicas.
    /// <para>
    /// With <see cref="CommitMode.Manual"/> it commits everything that the consumer has returned, including the current record or batch, so
    /// call it after processing. Records that are being collected for the next batch are not included.
    /// </para>
    /// <para>
    /// In the other modes, and inside a rebalance callback, it behaves like <see cref="CommitProvenAsync"/>.
    /// </para>
    /// </summary>
    /// <exception cref="CommitFailedException">Some offsets were not stored, for example those of revoked partitions.</exception>
    /// <exception cref="LogBrokerException">Nothing was stored.</exception>
    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        bool includesCurrent = Options.CommitMode == CommitMode.Manual && !_core.Callbacks.IsInside;
        List<PendingCommit> current = includesCurrent ? _core.Partitions.Current.MarkForCommit() : [];
        var failures = new Dictionary<TopicPartition, LogBrokerException>();
        try
        {
            await CommitProvenAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (CommitFailedException e)
        {
            failures = new(e.Failures);
        }

        // A partition that was lost while the caller processed its record cannot be committed. Report that as a failure.
        foreach (PendingCommit gone in _core.Partitions.ReleasedUncommitted(current))
        {
            failures.TryAdd(gone.Held.Id, NotAssignedError(gone.Held.Id));
        }

        if (failures.Count > 0)
        {
            throw new CommitFailedException(failures);
        }
    }

    /// <summary>
    /// Commits the processed ("proven") records durably on a majority: those returned before the latest request for more, and those that
    /// <see cref="CommitAsync"/> has marked. It never commits the current record, so timers and other threads can call it safely.
    /// </summary>
    /// <exception cref="CommitFailedException">Some offsets were not stored, for example those of revoked partitions.</exception>
    /// <exception cref="LogBrokerException">Nothing was stored.</exception>
    public Task CommitProvenAsync(CancellationToken cancellationToken = default)
    {
        if (!_core.Callbacks.IsInside)
        {
            _core.Partitions.ForgetChosenOffsets();
        }

        return _core.Committer.CommitAsync(() => _core.Partitions.Uncommitted(), _core.Calls.Options.RequestTimeout, cancellationToken);
    }

    /// <summary>
    /// Commits chosen offsets of assigned partitions, and waits until they are durable. Each is the next offset to read: that of the last
    /// processed record plus 1. The consumer's position does not change. From then on, <see cref="CommitAsync"/> in a rebalance callback,
    /// as at disposal, leaves these partitions alone, until you seek there or commit outside of a callback.
    /// </summary>
    /// <exception cref="InvalidOperationException">The mode is not <see cref="CommitMode.Manual"/>.</exception>
    /// <exception cref="ArgumentOutOfRangeException">An offset is negative. Nothing was stored.</exception>
    /// <exception cref="CommitFailedException">Some offsets were not stored, such as those of partitions that are not assigned.</exception>
    /// <exception cref="LogBrokerException">Nothing was stored.</exception>
    public Task CommitOffsetsAsync(IReadOnlyDictionary<TopicPartition, long> offsets, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(offsets);
        RequireMode(CommitMode.Manual, nameof(CommitOffsetsAsync));
        var commits = new List<PendingCommit>();
        foreach ((TopicPartition partition, long offset) in offsets)
        {
            Check.Range(offset, 0, long.MaxValue, $"the offset of {partition}");

            // The committer reports a partition that the member does not own, and still stores the others.
            HeldPartition held = _core.Partitions.Find(partition) ?? new HeldPartition(new PartitionKey(partition, ""));
            commits.Add(new PendingCommit(held, offset, LeaderEpoch: -1));
        }

        _core.Partitions.ProtectChosenOffsets(commits);
        return _core.Committer.CommitAsync(() => commits, _core.Calls.Options.RequestTimeout, cancellationToken);
    }

    /// <summary>
    /// Lets commits pass a record. Call it from any thread and in any order. It does nothing for a record that is done already, or whose
    /// partition has moved to another member. A new enumeration, like a new owner, gets the records that are not done.
    /// </summary>
    /// <exception cref="InvalidOperationException">The mode is not <see cref="CommitMode.WhenDone"/>.</exception>
    public void MarkDone(ConsumedRecord record) => MarkDoneAt(new(record.Topic, record.Partition), record.Offset, record.Timestamp);

    /// <summary>Stops returning records of these partitions until <see cref="Resume"/>. Unassigned partitions are ignored.</summary>
    public void Pause(IEnumerable<TopicPartition> partitions)
    {
        ArgumentNullException.ThrowIfNull(partitions);
        foreach (TopicPartition id in partitions)
        {
            if (_core.Partitions.Find(id) is { } held)
            {
                _core.Partitions.Pause(held);
            }
        }
    }

    /// <summary>Resumes paused partitions without skipping any record.</summary>
    public void Resume(IEnumerable<TopicPartition> partitions)
    {
        ArgumentNullException.ThrowIfNull(partitions);
        foreach (TopicPartition id in partitions)
        {
            if (_core.Partitions.Find(id) is { } held)
            {
                _core.Partitions.Resume(held);
            }
        }
    }

    /// <summary>
    /// Moves the position of an assigned partition. The new position is committed next. If the current record belongs to this partition,
    /// the next request does not mark it as processed.
    /// </summary>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.NotAssigned"/> if the partition is not assigned.</exception>
    public async Task SeekAsync(TopicPartition partition, Position position, CancellationToken cancellationToken = default)
    {
        HeldPartition held = _core.Partitions.Find(partition) ?? throw NotAssignedError(partition);
        long offset = position.Value;
        if (position.Kind != PositionKind.Offset)
        {
            await _core.Metadata.GetAsync(partition.Topic, cancellationToken).ConfigureAwait(false);
            IReadOnlyList<ListedOffset> listed = await new OffsetFinder(_core.Calls, _core.Metadata) { Isolation = Options.Read.Isolation }
                .ListAsync([(partition, position)], cancellationToken).ConfigureAwait(false);
            offset = listed[0].Offset;
        }

        _core.Partitions.Seek(held, offset, isLookedUp: position.Kind != PositionKind.Offset);
    }

    /// <summary>
    /// Leaves the group immediately. Unless commits are manual, it first commits the processed records. Its partitions are
    /// reassigned without waiting for the session timeout, unless it has a <see cref="ConsumerOptions.GroupInstanceId"/>.
    /// <para>
    /// If no broker responds, it gives up after about 10 seconds without throwing. A callback that ignores cancellation adds 10 more.
    /// </para>
    /// </summary>
    public ValueTask DisposeAsync() => new(_core.CloseAsync());

    internal IAsyncEnumerable<IReadOnlyList<T>> Batches<T>(
        RecordConverter<T> convert, int countMax, TimeSpan wait, CancellationToken cancellation)
    {
        Check.Range(countMax, 1, 1_000_000, nameof(countMax));
        Check.Range(wait, TimeSpan.Zero, TimeSpan.FromHours(1), nameof(wait));
        return new BatchSequence<T>(_core, convert, countMax, wait, cancellation);
    }

    internal void MarkDoneAt(TopicPartition partition, long offset, DateTimeOffset timestamp)
    {
        RequireMode(CommitMode.WhenDone, nameof(MarkDone));
        _core.Partitions.MarkDone(partition, offset, timestamp);
    }

    private void RequireMode(CommitMode mode, string call)
    {
        if (Options.CommitMode != mode)
        {
            throw new InvalidOperationException($"CommitMode is {Options.CommitMode}, but {call} needs {mode}; set it in ConsumerOptions");
        }
    }

    private LogBrokerException NotAssignedError(TopicPartition partition) => new(
        ErrorCode.NotAssigned, $"{partition} is not assigned to this member of group {ShownValue.Of(Options.GroupId)}")
    {
        Topic = partition.Topic,
        Partition = partition.Partition,
    };
}
