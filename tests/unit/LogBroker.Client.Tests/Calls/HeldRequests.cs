using System.Collections.Concurrent;
using ServerCallContext = Grpc.Core.ServerCallContext;

namespace LogBroker.Client.Tests;

/// <summary>Holds a fake broker's requests of some methods until the test lets each one continue. Thread-safe.</summary>
internal sealed class HeldRequests
{
    private readonly ConcurrentQueue<HeldRequest> _requests = new();

    public HeldRequests(FakeBroker broker, params string[] methods) =>
        broker.RequestGate = context => methods.Contains(Path.GetFileName(context.Method)) ? HoldAsync(context) : Task.CompletedTask;

    public int Count => _requests.Count;

    /// <summary>Waits for a request. They are numbered from 1, in the order of their arrival.</summary>
    public async Task<HeldRequest> RequestAsync(int number)
    {
        await Wait.UntilAsync(() => Count >= number);
        return _requests.ElementAt(number - 1);
    }

    private async Task HoldAsync(ServerCallContext context)
    {
        var request = new HeldRequest(Path.GetFileName(context.Method), context.Peer, context.Deadline - DateTime.UtcNow);
        _requests.Enqueue(request);
        try
        {
            await request.Gate.Task.WaitAsync(context.CancellationToken);
        }
        catch (OperationCanceledException)
        {
            request.Gate.TrySetCanceled();
            throw;
        }
    }
}

/// <summary>A request that waits at the broker, with the client's end of its connection and the time until its deadline.</summary>
internal sealed record HeldRequest(string Method, string Peer, TimeSpan Timeout)
{
    public TaskCompletionSource Gate { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool IsCancelled => Gate.Task.IsCanceled;

    public void Respond() => Gate.SetResult();

    public void Reject(Protocol.ErrorCode code) => Gate.SetException(FakeBroker.Error(code, $"rejected with {code}"));
}
