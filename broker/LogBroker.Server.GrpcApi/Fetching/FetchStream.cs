using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Rpc.Server;
using LogBroker.Server.Security;
using AsyncSignal = LogBroker.Rpc.AsyncSignal;

namespace LogBroker.Server.GrpcApi;

/// <summary>The topics that a fetch stream reads. Its permissions are checked for these while it runs.</summary>
internal sealed record StreamedTopics(string[] Names);

/// <summary>
/// One <c>StreamFetch</c> call. The send loop owns the partitions, and fetches for as long as there is credit (bytes that the client allows
/// it to send); a stream without credit holds no log slice. The receive loop adds credit, and passes changes of the partitions to the send
/// loop, one at a time. An invalid request ends the call. After the client's last request the stream ends when its credit is used up or no
/// partition is left.
/// </summary>
internal sealed class FetchStream(IBroker broker, ServerCallContext context)
{
    private readonly AuthorizedCall _call = AuthorizedCall.Of(context);
    private readonly AsyncSignal _wake = new();
    private readonly AsyncSignal _applied = new();
    private readonly FetchOut _response = new() { Addresses = context.Addresses };

    /// <summary>Interrupts the current fetch. The send loop replaces it before it checks for the cause.</summary>
    private CancellationTokenSource _interrupt = new();
    private StreamFetchRequest? _change;
    private long _creditBytes;
    private volatile bool _hasAllRequests;

    public async Task RunAsync(IAsyncStreamReader<StreamFetchRequest> requests, IServerStreamWriter<FetchOut> responses)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, context.Stopping);
        using CancellationTokenRegistration waking = cancellation.Token.UnsafeRegister(static s => ((FetchStream)s!).WakeBothLoops(), this);
        Task receiving = ReceiveAsync(requests, cancellation);
        try
        {
            await SendAsync(new BufferedResponses<FetchOut>(responses, context), cancellation.Token);
        }
        finally
        {
            await cancellation.CancelAsync();
            await receiving;
        }

        if (context.Stopping.IsCancellationRequested)
        {
            context.Refuse(new BrokerError(ErrorCode.ShuttingDown, "the node is stopping"));
        }
    }

    private void ThrowIfError(BrokerError? error)
    {
        if (error is not null)
        {
            throw _call.Addresses.ToStatus(error).ToException();
        }
    }

    private async Task ReceiveAsync(IAsyncStreamReader<StreamFetchRequest> requests, CancellationTokenSource cancellation)
    {
        try
        {
            for (bool isFirst = true; await requests.MoveNext(cancellation.Token); isFirst = false)
            {
                StreamFetchRequest request = requests.Current;
                ThrowIfError(FetchRequests.Check(request, isFirst));
                if (isFirst || request.Add.Count > 0 || request.Remove.Count > 0)
                {
                    await SubmitChangeAsync(request, cancellation.Token);
                }

                Interlocked.Add(ref _creditBytes, request.CreditBytes);
                _wake.Set();
            }

            _hasAllRequests = true;
            _wake.Set();
        }
        catch (OperationCanceledException)
        {
            await cancellation.CancelAsync();
        }
        catch
        {
            await cancellation.CancelAsync();
            throw;
        }
    }

    private async Task SubmitChangeAsync(StreamFetchRequest request, CancellationToken cancellation)
    {
        Interlocked.Exchange(ref _change, request);
        Interrupt();
        while (Volatile.Read(ref _change) is not null && !cancellation.IsCancellationRequested)
        {
            await _applied.WaitAsync();
        }
    }

    private void Interrupt()
    {
        _ = Volatile.Read(ref _interrupt).CancelAsync();
        _wake.Set();
    }

    private void WakeBothLoops()
    {
        Interrupt();
        _applied.Set();
    }

    private async Task SendAsync(BufferedResponses<FetchOut> responses, CancellationToken cancellation)
    {
        StreamedPartitions? partitions = null;
        while (!cancellation.IsCancellationRequested)
        {
            bool hasAllRequests = _hasAllRequests;
            if (_interrupt.IsCancellationRequested)
            {
                Interlocked.Exchange(ref _interrupt, new CancellationTokenSource());
            }
            else if (Interlocked.Exchange(ref _change, null) is { } change)
            {
                Apply(change, partitions ??= new StreamedPartitions(change.Options ?? new()));
            }
            else if (partitions is { Count: > 0 } && Volatile.Read(ref _creditBytes) > 0)
            {
                using FetchedSlices? fetched = await FetchAsync(partitions, _interrupt.Token);
                if (fetched is not null)
                {
                    Charge(partitions.Advance(fetched, _response));
                    await responses.WriteAsync(_response, cancellationToken: CancellationToken.None);
                }
            }
            else if (hasAllRequests)
            {
                return;
            }
            else
            {
                await _wake.WaitAsync();
            }
        }
    }

    private void Apply(StreamFetchRequest change, StreamedPartitions partitions)
    {
        using Throttle.RequestTimer timed = _call.Throttle.TimeRequest();
        ThrowIfError(partitions.Apply(change) ?? _call.Check(new StreamedTopics(partitions.Topics)));
        context.AllowIdleRequests();
        _applied.Set();
    }

    /// <summary>Waits for the caller's quotas and then for batches. Returns null when it was interrupted.</summary>
    private async ValueTask<FetchedSlices?> FetchAsync(StreamedPartitions partitions, CancellationToken interrupt)
    {
        try
        {
            Throttle throttle = _call.Throttle;
            await throttle.WaitAsync(QuotaKeys.ConsumerByteRate, interrupt);
            await throttle.WaitAsync(QuotaKeys.RequestPercentage, interrupt);
            int bytesMax = throttle.CapFetchBytes((int)Math.Min(Volatile.Read(ref _creditBytes), Limits.FetchBytesMax));
            FetchCommand command;
            ValueTask<Result<FetchedSlices>> fetching;
            using (throttle.TimeRequest())
            {
                command = partitions.NextFetch(bytesMax);
                fetching = broker.Fetch(command, interrupt);
            }

            Result<FetchedSlices> fetched = await fetching;
            ThrowIfError(fetched.Error);
            _call.Traffic.OnFetched(command, fetched.Value);
            return fetched.Value;
        }
        catch (OperationCanceledException) when (interrupt.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Checks that the caller is still authorized, and charges a response's bytes to the credit and the quota.</summary>
    private void Charge(long bytes)
    {
        _call.RequireValid();
        Interlocked.Add(ref _creditBytes, -bytes);
        _call.Throttle.Charge(QuotaKeys.ConsumerByteRate, bytes);
    }
}
