using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// One <c>Work</c> call for a fixed set of partitions on one server. The send loop writes whatever settlements and credit have accumulated,
/// and the receive loop never waits for a handler. Its properties are guarded by the lock of <see cref="WorkerState"/>.
/// </summary>
internal sealed class WorkCall(BrokerCalls calls, WorkerState state, WorkerRoutes routes, string server, WorkerPartition[] partitions)
{
    /// <summary>Further settlements wait for a response, and then share one request.</summary>
    private const int RequestsInFlightMax = 4;

    private readonly Dictionary<TopicPartition, WorkerPartition> _byId = partitions.ToDictionary(static p => p.Id);
    private readonly CancellationTokenSource _closed = new();
    private readonly AsyncSignal _wake = new();
    private int _requestsInFlight;
    private bool _isHeartbeatDue;

    public string Server => server;

    public StreamCredit Credit { get; } = new();

    /// <summary>The partitions that have not left the stream.</summary>
    public IEnumerable<WorkerPartition> Partitions => partitions.Where(p => p.Stream == this);

    /// <summary>The partitions that may have settlements to send.</summary>
    public HashSet<WorkerPartition> WithUnsent { get; } = [];

    public WorkHeartbeats Heartbeats { get; } = new(state.Now);

    private bool IsDue => _requestsInFlight < RequestsInFlightMax && (WithUnsent.Count > 0 || Credit.Unsent != default || _isHeartbeatDue);

    public void OnTick(TimeSpan now)
    {
        if (Partitions.Any(static partition => partition.Deliveries.Count > 0))
        {
            Heartbeats.OnBusy(now);
        }

        _isHeartbeatDue = Heartbeats.IsDue(now);
    }

    public void WakeIfDue()
    {
        if (IsDue)
        {
            _wake.Set();
        }
    }

    public void Close()
    {
        _ = _closed.CancelAsync();
        _wake.Set();
    }

    /// <summary>Runs until the stream is closed, or reports why it has ended. Never throws.</summary>
    public async Task RunAsync(WorkOpen open)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            open.Partitions.Add(partitions.Select(static p => new WorkPartition { Topic = p.Id.Topic, Partition = p.Id.Partition }));
            using AsyncDuplexStreamingCall<WorkRequest, WorkMessage> call =
                calls.Channels.For(server, ChannelUse.Fetch).Duplex(WorkMessage.Work, calls.Channels.StreamOptions(_closed.Token));
            _ = SendAsync(call.RequestStream, open);
            while (await call.ResponseStream.MoveNext().ConfigureAwait(false))
            {
                OnResponse(call.ResponseStream.Current);
            }

            routes.OnStreamFailed(this, new ServerUnreachableException($"{server} ended the work stream") { Endpoint = server });
        }
        catch (Exception e)
        {
            routes.OnStreamFailed(this, e is RpcException failure ? CallErrors.ToException(failure, new CallInfo(server)) : e);
        }
    }

    private async Task SendAsync(IClientStreamWriter<WorkRequest> requests, WorkOpen open)
    {
        try
        {
            // This write waits for the connection. The clock of the next request then does not include that wait.
            await requests.WriteAsync(new WorkRequest { Open = open }).ConfigureAwait(false);
            while (!_closed.IsCancellationRequested)
            {
                if (TakeRequest() is { } request)
                {
                    await requests.WriteAsync(request).ConfigureAwait(false);
                }

                await _wake.WaitAsync().ConfigureAwait(false);
            }
        }
        catch (RpcException)
        {
            // The receive loop gets the status of a call that is broken.
        }
        catch (Exception e)
        {
            routes.OnStreamFailed(this, e);
        }
    }

    private WorkRequest? TakeRequest()
    {
        lock (state.Lock)
        {
            if (!IsDue || _closed.IsCancellationRequested)
            {
                return null;
            }

            TimeSpan now = state.Now;
            Heartbeats.OnSent(now);
            _isHeartbeatDue = false;
            var request = new WorkRequest { ClockMs = (long)now.TotalMilliseconds };
            (request.CreditRecords, request.CreditBytes) = Credit.Unsent;
            Credit.Unsent = default;
            long textChars = 0;
            foreach (WorkerPartition partition in WithUnsent)
            {
                if (partition.TakeUnsent(now, ref textChars) is { } settlements)
                {
                    request.Settle.Add(settlements);
                }
            }

            WithUnsent.Clear();
            if (request.Settle.Count > 0)
            {
                _requestsInFlight++;
            }

            return request;
        }
    }

    private void OnResponse(WorkMessage message)
    {
        lock (state.Lock)
        {
            if (message.Response is { Settled.Count: 0, Delivery: null })
            {
                Heartbeats.OnHeartbeatResponse(state.Now, message.Response.MetadataUnchanged);
            }
            else
            {
                Heartbeats.OnWorkResponse(state.Now);
            }
        }

        if (message.Response.Settled.Count > 0)
        {
            OnSettled(message.Response.Settled);
        }

        if (message.Response.Delivery is { } delivery && Find(delivery.Topic, delivery.Partition, delivery.Error) is { } partition)
        {
            state.OnDelivery(this, new LockedRecords(partition, message));
        }
        else
        {
            message.ReturnBuffer();
        }
    }

    private void OnSettled(IReadOnlyList<SettledPartition> results)
    {
        WorkerPartition?[] settled = [.. results.Select(result => Find(result.Topic, result.Partition, result.Error))];
        lock (state.Lock)
        {
            _requestsInFlight--;
            for (int i = 0; i < settled.Length; i++)
            {
                if (settled[i] is { } partition && partition.Stream == this)
                {
                    state.OnSettled(partition, results[i]);
                }
            }

            state.Flush();
        }
    }

    /// <summary>Returns the partition of a response, or reports its error and returns null. Called outside the lock.</summary>
    private WorkerPartition? Find(string topic, int index, Google.Rpc.Status? error)
    {
        WorkerPartition partition = _byId.GetValueOrDefault(new TopicPartition(topic, index))
            ?? throw new LogBrokerException(ErrorCode.Internal, $"{server} returned a partition that the work stream did not request");
        if (error is not { Code: not 0 })
        {
            return partition;
        }

        routes.OnPartitionFailed(this, partition, CallErrors.ToException(error, new CallInfo(server, topic, index)));
        return null;
    }
}
