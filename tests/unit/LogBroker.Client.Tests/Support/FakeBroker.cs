using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using LogBroker.Rpc.Server;
using LogBroker.Testing;
using ServerCallContext = Grpc.Core.ServerCallContext;
using StatusDetails = LogBroker.Protocol.StatusDetails;
using WireReceipt = LogBroker.Protocol.V1.ProduceReceipt;

namespace LogBroker.Client.Tests;

/// <summary>What the fake broker does with a batch.</summary>
internal enum BatchAction
{
    /// <summary>Appends and acknowledges.</summary>
    Serve,

    /// <summary>Responds with <see cref="FakeBroker.Refusal"/> and writes nothing.</summary>
    Refuse,

    /// <summary>Appends, and breaks the stream instead of sending an ack.</summary>
    WriteAndDisconnect,

    /// <summary>Breaks the stream without writing.</summary>
    Disconnect,

    /// <summary>Appends and never responds.</summary>
    WriteWithoutAck,

    /// <summary>Appends and reports an unknown outcome.</summary>
    WriteAndReportUnknown,

    /// <summary>Reports an unknown outcome without writing, like a leader that resigned and whose entry was discarded.</summary>
    ReportUnknown,
}

/// <summary>An in-memory broker on the real gRPC server. Tests can kill it, restart it on its port, and inject faults.</summary>
internal sealed partial class FakeBroker : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, FakePartition[]> _topics = new();
    private HeldPorts _port = new(1);
    private GrpcServer? _server;
    private long _lastProducerId;
    private int _topicsMade;

    /// <summary>Chooses how to handle each batch. Batches are numbered from 1.</summary>
    public Func<int, FakePartition, BatchAction> OnBatch { get; set; } = (_, _) => BatchAction.Serve;

    /// <summary>The error to return for refused batches.</summary>
    public ErrorCode Refusal { get; set; } = ErrorCode.Busy;

    /// <summary>The offset that a failed condition reports; null for the partition's end.</summary>
    public long? ActualOfMismatch { get; set; }

    public ErrorCode MissingPartitionError { get; set; } = ErrorCode.UnknownTopicOrPartition;

    /// <summary>While it is not null, acks wait for it.</summary>
    public Task? AckGate { get; set; }

    /// <summary>Leader epoch 0 in metadata means no leader.</summary>
    public bool HasLeaders { get; set; } = true;

    public int NodeId { get; init; } = 1;

    /// <summary>The leader of a partition; null for this node, in epoch 1.</summary>
    public Func<int, (int NodeId, string Address, int Epoch)>? LeaderOf { get; set; }

    public FakeAccess Access { get; } = new();

    /// <summary>Methods that the caller is refused, by name.</summary>
    public ConcurrentDictionary<string, ErrorCode> Forbidden { get; } = new();

    public int BatchesSeen => _batchesSeen;

    private int _batchesSeen;
    private int _inFlight;
    private int _epochsBumped;

    public int InFlightMost { get; private set; }

    public int ProducersBegun => (int)Interlocked.Read(ref _lastProducerId);

    public int EpochsBumped => _epochsBumped;

    public string Address => $"127.0.0.1:{_port.Numbers[0]}";

    public static async Task<FakeBroker> StartAsync(params (string Topic, int Partitions)[] topics)
    {
        var broker = new FakeBroker();
        foreach ((string topic, int partitions) in topics)
        {
            broker.AddTopic(topic, partitions);
        }

        await broker.StartAsync();
        return broker;
    }

    /// <summary>Creates a topic, and replaces any topic of the same name.</summary>
    public void AddTopic(string topic, int partitions)
    {
        string id = Interlocked.Increment(ref _topicsMade).ToString("x32", CultureInfo.InvariantCulture);
        _topics[topic] = [.. Enumerable.Range(0, partitions).Select(p => new FakePartition(topic, p, id))];
    }

    /// <summary>The same partitions as another node's, as if replicated.</summary>
    public void ShareTopic(string topic, FakeBroker other) => _topics[topic] = [.. other.Partitions(topic)];

    public void AddPartition(string topic)
    {
        FakePartition[] known = _topics[topic];
        _topics[topic] = [.. known, new FakePartition(topic, known.Length, known[0].TopicId)];
    }

    public FakePartition Partition(string topic, int partition = 0) => _topics[topic][partition];

    public IReadOnlyList<FakePartition> Partitions(string topic) => _topics[topic];

    /// <summary>Starts it, after <see cref="KillAsync"/> on the same port and with the same records.</summary>
    public async Task StartAsync()
    {
        var services = new GrpcServices();
        services.Unary(ClusterMethods.GetMetadata, async (request, context) =>
        {
            await AwakeAsync(context);
            return Metadata(request);
        });
        services.Unary(ProducerMethods.InitProducer, async (request, context) =>
        {
            await AwakeAsync(context);
            RequireController();
            return ProducerIdRefusal == ErrorCode.None
                ? InitProducer(request)
                : throw Error(ProducerIdRefusal, $"no producer id: {ProducerIdRefusal}");
        });
        services.Unary(ConsumerMethods.ListOffsets, async (request, context) =>
        {
            await AwakeAsync(context);
            return ListOffsets(request);
        });
        services.Duplex(
            ConsumerMethods.StreamFetch,
            (requests, responses, context) => new FakeFetchStream(this, context).RunAsync(requests, responses));
        services.Duplex(
            ProducerMethods.Produce,
            ProduceAsync);
        Access.AddTo(services, this);
        FakeAdmin.Add(services, this);
        FakeGroups.Add(services, this);
        FakeTables.Add(services, this);
        _server = new GrpcServer(
            new GrpcServerOptions
            {
                EndPoints = [new IPEndPoint(IPAddress.Loopback, _port.Numbers[0])],
                ReceiveBytesMax = Limits.RequestBytesMax,
                OffersDirectConnections = true,

                // Calls that come through a TlsProxy have the scheme https.
                ConfigureListener = listen => listen.KestrelServerOptions.AllowAlternateSchemes = true,
            },
            services);
        await _server.StartAsync();
    }

    /// <summary>Breaks every connection and stops listening; records stay.</summary>
    public async Task KillAsync()
    {
        if (_server is { } server)
        {
            _server = null;
            await server.StopAsync(TimeSpan.Zero);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _port.Dispose();
    }

    public static RpcException Error(ErrorCode code, string message) =>
        new(StatusDetails.ToStatus(new BrokerError(code, message)));

    /// <summary>Throws for a method in <see cref="Forbidden"/>.</summary>
    public void RequireAllowed(string method)
    {
        if (Forbidden.TryGetValue(method, out ErrorCode code))
        {
            throw Error(code, $"{method} is forbidden");
        }
    }

    public bool TryGetTopic(string topic, out FakePartition[] partitions) => _topics.TryGetValue(topic, out partitions!);

    public bool RemoveTopic(string topic) => _topics.TryRemove(topic, out _);

    public IEnumerable<string> TopicNames => _topics.Keys.Order(StringComparer.Ordinal);

    private GetMetadataResponse Metadata(GetMetadataRequest request)
    {
        var response = new GetMetadataResponse { ClusterId = "fake", NodeId = NodeId };
        var nodes = new Dictionary<int, string> { [NodeId] = "unreachable.invalid:1" };
        foreach (string topic in request.Topics)
        {
            if (!_topics.TryGetValue(topic, out FakePartition[]? partitions))
            {
                continue;
            }

            var metadata = new Protocol.V1.TopicMetadata
            {
                Name = topic,
                TopicId = partitions[0].TopicId,
                MessageBytesMax = partitions[0].MessageBytesMax,
            };
            for (int p = 0; p < partitions.Length; p++)
            {
                (int leader, string address, int epoch) = LeaderOf?.Invoke(p) ?? (NodeId, nodes[NodeId], 1);
                nodes[leader] = address;
                metadata.Partitions.Add(new Protocol.V1.PartitionMetadata
                {
                    Partition = p,
                    LeaderNodeId = HasLeaders ? leader : 0,
                    LeaderEpoch = epoch,
                    ReplicaNodeIds = { Peers.Keys },
                    Error = Damage is null ? null : StatusDetails.ToStatus(Damage),
                });
            }

            response.Topics.Add(metadata);
        }

        foreach ((int node, string address) in Peers)
        {
            nodes[node] = address;
        }

        response.Nodes.Add(nodes.Select(n => new Node { NodeId = n.Key, GrpcAddress = n.Value, Rack = $"rack{n.Key}" }));
        response.RemovedNodeIds.Add(Removed);
        Interlocked.Increment(ref _metadataRequests);
        return response;
    }

    private InitProducerResponse InitProducer(InitProducerRequest request)
    {
        if (request.ProducerId == 0)
        {
            return new InitProducerResponse { ProducerId = NewProducerId(), ProducerEpoch = 0 };
        }

        Interlocked.Increment(ref _epochsBumped);
        return new InitProducerResponse { ProducerId = request.ProducerId, ProducerEpoch = request.ProducerEpoch + 1 };
    }

    private async Task ProduceAsync(
        Grpc.Core.IAsyncStreamReader<ProduceRequest> requests,
        Grpc.Core.IServerStreamWriter<ProduceResponse> responses,
        ServerCallContext context)
    {
        RequireAllowed("Produce");
        var failed = new HashSet<(string, int, long)>();
        var acks = System.Threading.Channels.Channel.CreateUnbounded<ProduceResponse>();
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        Task writing = WriteAcksAsync(acks.Reader, responses, abort.Token);
        try
        {
            while (await requests.MoveNext(abort.Token))
            {
                ProduceRequest request = requests.Current;
                if (request.Open is not null)
                {
                    Interlocked.Increment(ref _streamsOpened);
                    await OpenGate.WaitAsync(abort.Token);
                    var opened = new ProduceOpened
                    {
                        NodeId = NodeId,
                        BatchesInFlightMax = BatchesInFlightMax,
                        BytesInFlightMax = 64 << 20,
                    };
                    await acks.Writer.WriteAsync(new ProduceResponse { Opened = opened });
                }
                else if (request.Batch is { } batch)
                {
                    await AwakeAsync(context);
                    InFlightMost = Math.Max(InFlightMost, Interlocked.Increment(ref _inFlight));
                    if (!Serve(batch, failed, acks.Writer))
                    {
                        throw new RpcException(new Status(StatusCode.Unavailable, "cut"));
                    }
                }
            }
        }
        finally
        {
            Interlocked.Exchange(ref _inFlight, 0);
            acks.Writer.TryComplete();
            await abort.CancelAsync();
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WriteAcksAsync(
        System.Threading.Channels.ChannelReader<ProduceResponse> acks,
        Grpc.Core.IServerStreamWriter<ProduceResponse> responses,
        CancellationToken abort)
    {
        await foreach (ProduceResponse response in acks.ReadAllAsync(abort))
        {
            if (response.Ack is not null && AckGate is { } gate)
            {
                await gate.WaitAsync(abort);
            }

            if (response.Ack is not null)
            {
                Interlocked.Decrement(ref _inFlight);
            }

            await responses.WriteAsync(response);
            Interlocked.Add(ref _acksSent, response.Ack is null ? 0 : 1);
        }
    }

    /// <summary>Returns false to break the stream.</summary>
    private bool Serve(
        ProduceBatch batch, HashSet<(string, int, long)> failed, System.Threading.Channels.ChannelWriter<ProduceResponse> acks)
    {
        if (_topics[batch.Topic].ElementAtOrDefault(batch.Partition) is not { } partition)
        {
            Google.Rpc.Status unknown = ErrorOf(batch.Topic, batch.Partition, MissingPartitionError);
            return acks.TryWrite(new ProduceResponse { Ack = new ProduceAck { CorrelationId = batch.CorrelationId, Error = unknown } });
        }

        var header = new RecordBatch(batch.Records.Span);
        (string, int, long) producerKey = (batch.Topic, batch.Partition, header.ProducerId.Value);
        BatchAction action = OnBatch(Interlocked.Increment(ref _batchesSeen), partition);
        if (action == BatchAction.Disconnect)
        {
            return false;
        }

        WireReceipt? receipt = null;
        BrokerError? badRecords = null;
        ErrorCode error = Refusal;
        ErrorCode refusal = RefusalOf(batch);
        if (refusal != ErrorCode.None)
        {
            error = refusal;
        }
        else if (action == BatchAction.ReportUnknown)
        {
            error = ErrorCode.OutcomeUnknown;
        }
        else if (action != BatchAction.Refuse && (badRecords = RecordCheck(batch)) is not null)
        {
            error = badRecords.Code;
        }
        else if (action != BatchAction.Refuse)
        {
            (receipt, error) = partition.Append(batch.Records.Span, batch.HasExpectedOffset ? batch.ExpectedOffset : null);
            bool isGap = error is ErrorCode.OutOfOrderSequence or ErrorCode.UnknownProducer;
            error = isGap && failed.Contains(producerKey) ? ErrorCode.EarlierBatchFailed : error;
        }

        if (error == ErrorCode.None)
        {
            failed.Remove(producerKey);
        }
        else if (error != ErrorCode.DuplicateSequence && header.ProducerId.IsSome)
        {
            failed.Add(producerKey);
        }

        bool isTaken = refusal == ErrorCode.None;
        if (isTaken && action is BatchAction.WriteAndDisconnect or BatchAction.WriteWithoutAck)
        {
            return action == BatchAction.WriteWithoutAck;
        }

        if (isTaken && action == BatchAction.WriteAndReportUnknown)
        {
            (receipt, error) = (null, ErrorCode.OutcomeUnknown);
        }

        var ack = new ProduceAck { CorrelationId = batch.CorrelationId };
        if (receipt is not null)
        {
            ack.Receipt = new WireReceipt(receipt) { NextLeaderNodeId = NextLeader };
        }
        else if (error is ErrorCode.OffsetMismatch or ErrorCode.KeyVersionMismatch)
        {
            var details = new Dictionary<string, string> { ["actual"] = $"{ActualOfMismatch ?? partition.End}" };
            ack.Error = StatusDetails.ToStatus(new BrokerError(error, "the condition does not hold") { Metadata = details });
        }
        else
        {
            ack.Error = WithoutWait(
                badRecords is null ? ErrorOf(batch.Topic, batch.Partition, error) : StatusDetails.ToStatus(badRecords));
        }

        acks.TryWrite(new ProduceResponse { Ack = ack });
        return true;
    }

    /// <summary>Removes the retry delay, so that tests run fast.</summary>
    private static Google.Rpc.Status WithoutWait(Google.Rpc.Status error)
    {
        if (error.Details.FirstOrDefault(d => d.TypeUrl.EndsWith("RetryInfo", StringComparison.Ordinal)) is { } wait)
        {
            error.Details.Remove(wait);
        }

        return error;
    }

    public async Task<FetchResponse> FetchAsync(FetchRequest request, ServerCallContext context, Task? interrupt = null)
    {
        CancellationToken cancellation = context.CancellationToken;
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        wait.CancelAfter(Math.Max(1, request.MaxWaitMs));
        Task over = interrupt ?? new TaskCompletionSource().Task;
        Interlocked.Increment(ref _fetchesSeen);
        while (true)
        {
            Task[] grown = [.. request.Partitions.Select(p => _topics[p.Topic][p.Partition].Grown), LeadershipMoved, over];
            var response = new FetchResponse();
            response.Partitions.Add(request.Partitions.Select(p => FetchOne(p, request.AllowFollower)));
            if (response.Partitions.Any(p => p.Error is not null || !p.Batches.IsEmpty) || wait.IsCancellationRequested || over.IsCompleted)
            {
                ModifyFetchResponse(response);
                return response;
            }

            await ((Task)Task.WhenAny(grown)).WaitAsync(wait.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            await AwakeAsync(context);
        }
    }

    private ListOffsetsResponse ListOffsets(ListOffsetsRequest request)
    {
        var response = new ListOffsetsResponse();
        foreach (ListOffsetsPartition p in request.Partitions)
        {
            FakePartition partition = _topics[p.Topic][p.Partition];
            if ((Leads(p.Partition) ? ListFault(p) : ErrorCode.NotLeader) is var fault and not ErrorCode.None)
            {
                response.Partitions.Add(new Protocol.V1.ListedOffset
                {
                    Topic = p.Topic,
                    Partition = p.Partition,
                    Error = ErrorOf(p.Topic, p.Partition, fault),
                });
                continue;
            }

            long offset = p.Position.PositionCase switch
            {
                Protocol.V1.Position.PositionOneofCase.Start => partition.LogStart,
                Protocol.V1.Position.PositionOneofCase.End => partition.End,
                Protocol.V1.Position.PositionOneofCase.AfterStart => Math.Min(partition.End, partition.LogStart + p.Position.AfterStart),
                Protocol.V1.Position.PositionOneofCase.BeforeEnd => Math.Max(partition.LogStart, partition.End - p.Position.BeforeEnd),
                Protocol.V1.Position.PositionOneofCase.Offset => p.Position.Offset,
                _ => 0,
            };
            var listed = new Protocol.V1.ListedOffset
            {
                Topic = p.Topic,
                Partition = p.Partition,
                Offset = offset,
                TimestampMs = -1,
                LeaderEpoch = 1,
                Gaps = { partition.Gaps },
            };
            if (p.WithAge)
            {
                listed.AgeMs = AgeMs;
            }

            response.Partitions.Add(listed);
        }

        return response;
    }
}
