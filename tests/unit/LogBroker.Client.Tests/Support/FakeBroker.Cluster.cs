using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Testing;
using ServerCallContext = Grpc.Core.ServerCallContext;
using StatusDetails = LogBroker.Protocol.StatusDetails;

namespace LogBroker.Client.Tests;

/// <summary>The fake broker as a cluster node: it leads some partitions, refuses others with leader hints, and can hang.</summary>
internal sealed partial class FakeBroker
{
    private volatile TaskCompletionSource? _sleep;
    private FakeGroups? _groups;

    /// <summary>The coordinator of groups; nodes of a cluster share one.</summary>
    public FakeGroups Groups
    {
        get => _groups ?? Interlocked.CompareExchange(ref _groups, new FakeGroups(this), null) ?? _groups;
        set => _groups = value;
    }

    /// <summary>True for topics that can be read by key.</summary>
    public Func<string, bool> IsTable { get; set; } = _ => true;

    /// <summary>The most keys that fit in one table response.</summary>
    public int TableKeysMax { get; set; } = int.MaxValue;

    /// <summary>Addresses of all nodes of the cluster, by number; empty for a single node.</summary>
    public IReadOnlyDictionary<int, string> Peers { get; set; } = new Dictionary<int, string>();

    /// <summary>The nodes that it knows to be removed.</summary>
    public IReadOnlyList<int> Removed { get; set; } = [];

    /// <summary>True when this node leads a partition, regardless of its metadata.</summary>
    public Func<int, bool> Leads { get; set; } = _ => true;

    /// <summary>The epoch in which this node leads a partition; 0 takes batches for any epoch.</summary>
    public Func<int, int> EpochOf { get; set; } = _ => 0;

    /// <summary>The leader hint for a partition (-1 for the metadata log), sent as the metadata of an error.</summary>
    public Func<int, Dictionary<string, string>> HintOf { get; set; } = _ => [];

    /// <summary>True when this node makes changes of topics and hands out producer ids.</summary>
    public Func<bool> IsController { get; set; } = () => true;

    /// <summary>Producer ids of the whole cluster; null for a single node.</summary>
    public Func<long>? ProducerIds { get; set; }

    /// <summary>How many records of a partition this node, as a follower, knows to be committed.</summary>
    public Func<int, long> KnownEnd { get; set; } = _ => long.MaxValue;

    /// <summary>The error to return for fetches of a partition.</summary>
    public Func<FetchPartition, ErrorCode> FetchFault { get; set; } = _ => ErrorCode.None;

    /// <summary>The damage to report for its replicas, or null.</summary>
    public BrokerError? Damage { get; set; }

    /// <summary>The error to return for producer id requests.</summary>
    public ErrorCode ProducerIdRefusal { get; set; }

    /// <summary>Validates the records of a batch. Returns the error, or null.</summary>
    public Func<ProduceBatch, BrokerError?> RecordCheck { get; set; } = _ => null;

    /// <summary>Modifies a fetch response before it is sent.</summary>
    public Action<FetchResponse> ModifyFetchResponse { get; set; } = _ => { };

    /// <summary>The error to return for offset requests of a partition.</summary>
    public Func<ListOffsetsPartition, ErrorCode> ListFault { get; set; } = _ => ErrorCode.None;

    /// <summary>Completes when parked fetches must check the leader again.</summary>
    public Task LeadershipMoved { get; set; } = new TaskCompletionSource().Task;

    /// <summary>The in-flight limit that it reports to producers.</summary>
    public int BatchesInFlightMax { get; init; } = 1024;

    /// <summary>The age that it reports for every record.</summary>
    public long AgeMs { get; set; } = 1_000;

    public int MetadataRequests => _metadataRequests;

    public int AcksSent => _acksSent;

    /// <summary>Produce streams that were opened.</summary>
    public int StreamsOpened => _streamsOpened;

    /// <summary>Opening a produce stream waits for this task.</summary>
    public Task OpenGate { get; set; } = Task.CompletedTask;

    /// <summary>Requests wait for the task that this returns, and fail if it does.</summary>
    public Func<ServerCallContext, Task> RequestGate { get; set; } = _ => Task.CompletedTask;

    /// <summary>True to serve StreamGet; false ends each such stream at once, so that look-ups are unary calls.</summary>
    public bool HasLookupStreams { get; set; }

    /// <summary>The node that receipts announce as the next leader.</summary>
    public int NextLeader { get; set; }

    public int FetchesSeen => _fetchesSeen;

    public int ControllerRefusals => _controllerRefusals;

    // Calls run concurrently.
    private int _metadataRequests;
    private int _acksSent;
    private int _streamsOpened;
    private int _fetchesSeen;
    private int _controllerRefusals;

    /// <summary>Kills the broker and restarts it at a new address.</summary>
    public async Task RestartElsewhereAsync()
    {
        await KillAsync();
        _port.Dispose();
        _port = new HeldPorts(1);
        await StartAsync();
    }

    /// <summary>Stops responding, like a suspended process: connections stay open, and requests wait.</summary>
    public void Pause() => _sleep ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Resumes, and serves the waiting requests.</summary>
    public void Resume() => Interlocked.Exchange(ref _sleep, null)?.TrySetResult();

    /// <summary>Throws unless this node is the controller.</summary>
    public void RequireController()
    {
        if (!IsController())
        {
            Interlocked.Increment(ref _controllerRefusals);
            throw new Rpc.RpcException(ErrorOf("__cluster_metadata", -1, ErrorCode.NotLeader));
        }
    }

    /// <summary>Throws unless this node leads a partition.</summary>
    public void RequireLeader(int partition)
    {
        if (!Leads(partition))
        {
            throw new Rpc.RpcException(ErrorOf("t", partition, ErrorCode.NotLeader));
        }
    }

    /// <summary>Drops the response to the next creation or deletion of a topic.</summary>
    public bool LosesResponse { get; set; }

    /// <summary>True to send OUTCOME_UNKNOWN in place of the dropped response, as a controller does that was deposed meanwhile.</summary>
    public bool ReportsLostResponse { get; set; }

    public void LoseResponseOnce()
    {
        if (LosesResponse)
        {
            LosesResponse = false;
            throw ReportsLostResponse
                ? Error(ErrorCode.OutcomeUnknown, "the controller has changed")
                : new Rpc.RpcException(new Rpc.Status(Rpc.StatusCode.Unavailable, "the answer was lost"));
        }
    }

    /// <summary>True for a request that was seen before.</summary>
    public bool IsRepeated(string requestId) => requestId.Length > 0 && !_requestIds.Add(requestId);

    private readonly HashSet<string> _requestIds = [];

    internal async ValueTask AwakeAsync(ServerCallContext context)
    {
        RequireAllowed(Path.GetFileName(context.Method));
        await RequestGate(context);
        while (_sleep is { } sleep)
        {
            await sleep.Task.WaitAsync(context.CancellationToken);
        }
    }

    private long NewProducerId() => ProducerIds?.Invoke() ?? Interlocked.Increment(ref _lastProducerId);

    private ErrorCode RefusalOf(ProduceBatch batch)
    {
        if (!Leads(batch.Partition))
        {
            return ErrorCode.NotLeader;
        }

        int epoch = EpochOf(batch.Partition);
        return epoch == 0 || batch.LeaderEpoch == 0 || batch.LeaderEpoch == epoch ? ErrorCode.None
            : batch.LeaderEpoch < epoch ? ErrorCode.FencedEpoch
            : ErrorCode.UnknownEpoch;
    }

    private Google.Rpc.Status ErrorOf(string topic, int partition, ErrorCode code)
    {
        Dictionary<string, string> metadata = code switch
        {
            ErrorCode.NotLeader => HintOf(partition),
            ErrorCode.FencedEpoch => new() { ["leaderEpoch"] = FormattableString.Invariant($"{EpochOf(partition)}") },
            _ => [],
        };
        return StatusDetails.ToStatus(
            new BrokerError(code, $"refused by fake broker {NodeId}: {code} for {topic}/{partition}") { Metadata = metadata });
    }

    private FetchedPartition FetchOne(FetchPartition requested, bool allowsFollower)
    {
        ErrorCode fault = FetchFault(requested);
        if (fault == ErrorCode.None && !Leads(requested.Partition) && !allowsFollower)
        {
            fault = ErrorCode.NotLeader;
        }

        if (fault != ErrorCode.None)
        {
            return new FetchedPartition
            {
                Topic = requested.Topic,
                Partition = requested.Partition,
                Error = ErrorOf(requested.Topic, requested.Partition, fault),
            };
        }

        long end = Leads(requested.Partition) ? long.MaxValue : KnownEnd(requested.Partition);
        return _topics[requested.Topic][requested.Partition].Fetch(requested.Offset, requested.MaxBytes, end);
    }
}
