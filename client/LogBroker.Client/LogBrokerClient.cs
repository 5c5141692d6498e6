namespace LogBroker.Client;

/// <summary>
/// The connection to a broker or a cluster. Create one per program and share it: it is thread-safe and caches topic and leader metadata. It
/// connects on first use. Dispose of producers and stop readers before you dispose of the client.
/// </summary>
/// <example><code>
/// await using var client = new LogBrokerClient("localhost:7070");
/// await client.Topics.EnsureAsync("orders", t => t.Partitions = 6);
/// await using var producer = client.CreateProducer&lt;string, string&gt;("orders");
/// ProduceReceipt at = await producer.ProduceAsync("key", "value");
/// await foreach (ConsumedRecord r in client.ReadAsync("orders", Position.Start, until: Position.End)) { … }
/// </code></example>
public sealed partial class LogBrokerClient : IAsyncDisposable, IDisposable
{
    private readonly BrokerCalls _calls;
    private readonly PeriodicRefresh _nodeRefresh;

    /// <summary>Creates a client for the bootstrap servers <c>host:port,host:port</c> with default options.</summary>
    /// <exception cref="FormatException">The list is empty or an entry is not <c>host:port</c>.</exception>
    public LogBrokerClient(string servers = "localhost:7070")
        : this(new LogBrokerClientOptions { Servers = servers })
    {
    }

    /// <summary>Creates a client with these options.</summary>
    /// <exception cref="ArgumentException">An option is out of its range, or a certificate file cannot be used.</exception>
    /// <exception cref="FormatException">The list of servers is empty or an entry is not <c>host:port</c>.</exception>
    public LogBrokerClient(LogBrokerClientOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        Options = options;
        _calls = new BrokerCalls(options);
        Metadata = new MetadataCache(_calls);
        TableCalls = new TableCalls(Calls, Metadata);
        Topics = new TopicsAdmin(_calls, Metadata);
        Cluster = new ClusterAdmin(_calls);
        Groups = new GroupsAdmin(_calls, Metadata);
        Access = new AccessAdmin(_calls);
        _nodeRefresh = NodeRefresh.Start(_calls);
    }

    /// <summary>The options that the client was created with.</summary>
    public LogBrokerClientOptions Options { get; }

    /// <summary>Creates, describes and changes topics.</summary>
    public TopicsAdmin Topics { get; }

    /// <summary>Describes and manages nodes, leaders, health and configuration.</summary>
    public ClusterAdmin Cluster { get; }

    /// <summary>Lists, describes and changes consumer groups.</summary>
    public GroupsAdmin Groups { get; }

    /// <summary>Lists and changes users, ACLs and quotas.</summary>
    public AccessAdmin Access { get; }

    /// <summary>Copies another cluster's batches and group offsets into mirror topics.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public MirrorsAdmin Mirrors => field ??= new MirrorsAdmin(_calls, Metadata);

    /// <summary>Inspects and checks the archive, and restores a cluster from it.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public ArchiveAdmin Archive => field ??= new ArchiveAdmin(_calls, Metadata);

    /// <summary>Reads and changes the schema registry.</summary>
    public SchemasAdmin Schemas => field ??= new SchemasAdmin(_calls);

    internal BrokerCalls Calls => _calls;

    internal MetadataCache Metadata { get; }

    internal TableCalls TableCalls { get; }

    /// <summary>Creates a producer of bytes for any number of topics. One per program is enough. Dispose of it to flush it.</summary>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    public Producer CreateProducer(ProducerOptions? options = null) => new(this, options ?? new ProducerOptions());

    /// <summary>
    /// Creates a typed producer for one topic. Without serializers the defaults of <see cref="Serde"/> apply to byte[],
    /// ReadOnlyMemory, string, int, long and <see cref="Nothing"/>. For other types pass one, such as <c>Serde.Json</c>.
    /// </summary>
    /// <exception cref="ArgumentException">An option is out of its range.</exception>
    /// <exception cref="NotSupportedException">A serializer is missing and there is no default for its type.</exception>
    /// <exception cref="LogBrokerException">The topic name is not well-formed.</exception>
    public Producer<TKey, TValue> CreateProducer<TKey, TValue>(
        string topic,
        ISerializer<TKey>? keySerializer = null,
        ISerializer<TValue>? valueSerializer = null,
        ProducerOptions? options = null)
    {
        Check.Topic(topic);
        return new Producer<TKey, TValue>(
            CreateProducer(options),
            topic,
            keySerializer ?? Serde.Default<TKey>(),
            valueSerializer ?? Serde.Default<TValue>());
    }

    /// <summary>Resolves a position to offsets in the given partitions of a topic, or in all of them if null.</summary>
    /// <exception cref="LogBrokerException">For the first partition that fails.</exception>
    public Task<IReadOnlyList<ListedOffset>> ListOffsetsAsync(
        string topic, Position position, IReadOnlyCollection<int>? partitions = null, CancellationToken cancellationToken = default)
    {
        Check.Topic(topic);
        return new OffsetFinder(_calls, Metadata).ListAsync(topic, position, partitions, cancellationToken);
    }

    /// <summary>
    /// Reads the records of a topic from one position to another. Without an end it waits for new records until it is cancelled. The
    /// records of a partition arrive in order. After a broker restart it resumes at the next record.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="from">Where to begin, in every partition.</param>
    /// <param name="until">
    /// Where to stop in every partition, resolved when reading starts; <see cref="Position.End"/> reads the existing records. A time
    /// selects all records with an earlier timestamp (and not before <paramref name="from"/>, if that is a time), in any log order.
    /// </param>
    /// <param name="partitions">The partitions to read; null for all. Without an end, that includes those that are added later.</param>
    /// <param name="options">Prefetching and limits.</param>
    /// <param name="cancellationToken">Stops the enumeration with <see cref="OperationCanceledException"/>.</param>
    /// <returns>Records whose bytes stay valid, unless <see cref="ReadOptions.ReuseBuffers"/> is set.</returns>
    /// <exception cref="RecordsDeletedException">While enumerating, when records were deleted before they were read.</exception>
    /// <exception cref="LogBrokerException">While enumerating, when reading cannot continue.</exception>
    public IAsyncEnumerable<ConsumedRecord> ReadAsync(
        string topic,
        Position from,
        Position? until = null,
        IReadOnlyCollection<int>? partitions = null,
        ReadOptions? options = null,
        CancellationToken cancellationToken = default) =>
        Sequence([topic], from, until, partitions, options, cancellationToken).RecordsOnly();

    /// <summary>Reads several topics from one position to another. Otherwise it behaves like the single-topic overload.</summary>
    public IAsyncEnumerable<ConsumedRecord> ReadAsync(
        IReadOnlyCollection<string> topics,
        Position from,
        Position? until = null,
        IReadOnlyCollection<int>? partitions = null,
        ReadOptions? options = null,
        CancellationToken cancellationToken = default) =>
        Sequence(topics, from, until, partitions, options, cancellationToken).RecordsOnly();

    /// <summary>
    /// Like <see cref="ReadAsync(string, Position, Position?, IReadOnlyCollection{int}?, ReadOptions?, CancellationToken)"/>, but also
    /// returns the events between records: caught up, truncated, gap, and end of partition.
    /// </summary>
    public IAsyncEnumerable<ReadEvent> ReadEventsAsync(
        IReadOnlyCollection<string> topics,
        Position from,
        Position? until = null,
        IReadOnlyCollection<int>? partitions = null,
        ReadOptions? options = null,
        CancellationToken cancellationToken = default) =>
        Sequence(topics, from, until, partitions, options, cancellationToken);

    /// <summary>
    /// Like <see cref="ReadAsync(string, Position, Position?, IReadOnlyCollection{int}?, ReadOptions?, CancellationToken)"/>, but
    /// deserializes keys and values. A null deserializer selects the default of <see cref="Serde"/>.
    /// </summary>
    /// <exception cref="LogBrokerException">While enumerating: also when a record cannot be deserialized, naming its offset.</exception>
    public IAsyncEnumerable<Record<TKey, TValue>> ReadAsync<TKey, TValue>(
        string topic,
        Position from,
        Position? until = null,
        IDeserializer<TKey>? keyDeserializer = null,
        IDeserializer<TValue>? valueDeserializer = null,
        IReadOnlyCollection<int>? partitions = null,
        ReadOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        options = (options ?? new ReadOptions()) with { ReuseBuffers = true };
        var reading = new TypedReading<TKey, TValue>(new(keyDeserializer, valueDeserializer), _calls, options.UnreachableTimeout);
        return reading.DeserializeAllAsync(ReadAsync(topic, from, until, partitions, options, cancellationToken), cancellationToken);
    }

    /// <summary>Closes the connections. Calls in flight fail.</summary>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose()
    {
        _nodeRefresh.Dispose();
        _calls.Dispose();
    }

    private EventSequence Sequence(
        IReadOnlyCollection<string> topics,
        Position from,
        Position? until,
        IReadOnlyCollection<int>? partitions,
        ReadOptions? options,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(topics);
        foreach (string topic in topics)
        {
            Check.Topic(topic);
        }

        ReadOptions chosen = options ?? new ReadOptions();
        chosen.Validate();
        var plan = new ReadPlan([.. topics], partitions?.ToArray(), from, until, chosen);
        if (plan.Starts.Keys.Select(static p => p.Topic).Except(topics).FirstOrDefault() is { } other)
        {
            throw new ArgumentException(
                $"StartPositions has a partition of topic {other}, but the read is of {string.Join(", ", topics)}; remove it",
                nameof(options));
        }

        return new EventSequence(_calls, Metadata, plan, cancellationToken);
    }
}
