using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Metadata;

/// <summary>Carries changes of the schema registry from any node to the controller, and executes them there. Thread-safe.</summary>
public sealed class RegistryCommands(
    LocalNode self, PeerRouter peers, IBrokerThreads threads, ClusterView cluster, Controller controller, TickWatches watches,
    SchemaIdSkip skip)
{
    /// <summary>Long enough for the election of a controller.</summary>
    private const int RetryForMs = 10_000;
    private const int RetryAfterMs = 50;

    /// <summary>Longer than the controller waits for a commit.</summary>
    private const int ResponseTimeoutMs = 12_000;
    private const int InFlightMax = 256;

    private readonly PendingRequests<ByteString, RegistryFrame> _pending =
        new(self, mayRespond: node => node == cluster.Controller && peers.IsReachable(node));

    private int _inFlight;

    private NodeId Leader => self.IsStandalone ? self.Id : cluster.Controller;

    /// <summary>Implements <see cref="ISchemas.Change"/>. Only a deletion is not repeated after a lost response.</summary>
    internal async Task<Result<RegistryOutcome>> Send(RegistryCommand command, CancellationToken cancellation)
    {
        long deadlineMs = self.MonotonicMs + RetryForMs;
        BrokerError? unknown = null;
        while (true)
        {
            Result<RegistryOutcome> result = cluster.NotReady ?? await SendOnce(command, cancellation);
            if (result.IsOk)
            {
                result.Value.Changed |= unknown is not null;
                return result;
            }

            ErrorCode code = result.Error.Code;
            if (code == ErrorCode.OutcomeUnknown)
            {
                unknown ??= result.Error;
            }

            bool mayRetry = code is ErrorCode.NotLeader or ErrorCode.Busy or ErrorCode.OffsetNotAvailable or ErrorCode.Timeout
                || (code == ErrorCode.ShuttingDown && Leader != self.Id)
                || (code == ErrorCode.OutcomeUnknown && command.Delete is null);
            if (!mayRetry)
            {
                return result;
            }

            // A wait that ends early means that the node is stopping.
            long retryAtMs = self.MonotonicMs + RetryAfterMs;
            if (retryAtMs > deadlineMs || !await watches.Until(() => self.MonotonicMs >= retryAtMs, RetryForMs).WaitAsync(cancellation))
            {
                return unknown ?? SchemaErrors.WithRestCode(
                    50004, ErrorCode.Busy, $"the controller is not available, and nothing was changed: {result.Error.Message}");
            }
        }
    }

    /// <summary>Takes another node's request or response. Does not block.</summary>
    public void Receive(NodeId from, RegistryFrame frame)
    {
        if (frame.Command is not null)
        {
            threads.Start(() => Respond(from, frame));
        }
        else
        {
            _pending.Complete(frame.Id, frame);
        }
    }

    public void Tick()
    {
        _pending.Tick();
        skip.Tick();
    }

    public void Stop() => _pending.Stop();

    private async Task<Result<RegistryOutcome>> SendOnce(RegistryCommand command, CancellationToken cancellation)
    {
        NodeId to = Leader;
        if (to == self.Id)
        {
            return await Execute(command, cancellation);
        }

        if (to == NodeId.None || !peers.IsReachable(to))
        {
            return new BrokerError(ErrorCode.NotLeader, "the metadata log has no reachable leader");
        }

        ByteString id = ByteString.CopyFrom(self.Settings.NewId().ToByteArray());
        var request = new RegistryMessage(new RegistryFrame { Id = id, Command = command });
        return await _pending.Call(id, to, ResponseTimeoutMs, () => peers.Send(to, request), cancellation) switch
        {
            { Outcome: { } outcome } => outcome,
            { Error: { } error } => new BrokerError((ErrorCode)error.Code, error.Message) { Metadata = error.Details },
            _ => new BrokerError(ErrorCode.OutcomeUnknown, $"the controller, node {to}, did not respond; the outcome is unknown"),
        };
    }

    private async Task Respond(NodeId to, RegistryFrame request)
    {
        Result<RegistryOutcome> result = await Execute(request.Command, CancellationToken.None);
        var response = new RegistryFrame { Id = request.Id };
        if (result.IsOk)
        {
            response.Outcome = result.Value;
        }
        else
        {
            BrokerError error = result.Error;
            response.Error = new() { Code = (int)error.Code, Message = error.Message, Details = { error.Metadata.ToDictionary() } };
        }

        peers.Send(to, new RegistryMessage(response));
    }

    private async Task<Result<RegistryOutcome>> Execute(RegistryCommand command, CancellationToken cancellation)
    {
        try
        {
            return Interlocked.Increment(ref _inFlight) > InFlightMax
                ? new BrokerError(ErrorCode.Busy, $"{InFlightMax} changes of schemas are waiting already")
                : await controller.Run(cancellation, () => Commit(command));
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
        }
    }

    private async Task<Result<RegistryOutcome>> Commit(RegistryCommand command)
    {
        Result<SchemaPlan> plan = SchemaRules.Plan(cluster.Metadata.State.Schemas, command);
        bool givesId = command.Register is not null && plan is { IsOk: true, Value.Change.Stored.Schema: not null };
        if (givesId && skip.IsDue)
        {
            plan = await skip.Commit() ?? SchemaRules.Plan(cluster.Metadata.State.Schemas, command);
        }

        if (!plan.IsOk || plan.Value.Change is not { } change)
        {
            return plan.IsOk ? plan.Value.Outcome : plan.Error;
        }

        var record = new MetadataRecord.RegistryChanged(change);
        if (cluster.Metadata.CheckSize(record) is not null)
        {
            return SchemaErrors.TooLarge(
                $"the schema has {change.CalculateSize()} bytes with its references, more than a metadata record holds; split it");
        }

        return await controller.Commit(record) is { } error ? error : plan.Value.Outcome;
    }
}
