using System.Collections.Concurrent;
using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Forwards listener requests to other nodes and serves theirs. Messages may be lost, so every request has a timeout. Nothing is
/// resent, because a request may not be idempotent. Thread-safe.
/// </summary>
internal sealed class NodeCalls(ReplicaEnvironment env, ChangeLock changes) : INodeCalls
{
    private const int WaitMsMax = 15_000;
    private const int AnsweringMax = 64;

    private readonly ConcurrentDictionary<Guid, TaskCompletionSource<ReadOnlyMemory<byte>>> _waiting = [];
    private Func<ReadOnlyMemory<byte>, CancellationToken, Task<ReadOnlyMemory<byte>>>? _answer;
    private int _answering;

    /// <inheritdoc/>
    public async ValueTask<Result<ReadOnlyMemory<byte>>> Ask(NodeId node, ReadOnlyMemory<byte> question, CancellationToken cancellation)
    {
        if (question.Length > INodeCalls.QuestionBytesMax)
        {
            return new BrokerError(
                ErrorCode.LimitExceeded,
                $"a request of {question.Length} bytes is too large to be forwarded to node {node}, which must handle it: "
                    + $"at most {INodeCalls.QuestionBytesMax}; split the request, or send it to that node");
        }

        if (env.IsAlone || !env.Peers.IsHeard(node))
        {
            return new BrokerError(ErrorCode.NotLeader, $"node {node} must handle this request, but is unreachable");
        }

        Guid id = env.Settings.NewId();
        var answer = new TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting[id] = answer;
        try
        {
            env.Peers.Send(node, new DoorAsked(id, question));
            return await answer.Task.WaitAsync(TimeSpan.FromMilliseconds(WaitMsMax), env.Time, cancellation);
        }
        catch (TimeoutException)
        {
            return new BrokerError(
                ErrorCode.OutcomeUnknown,
                $"node {node} did not respond within {WaitMsMax / 1000} s; the outcome of the request is unknown");
        }
        finally
        {
            _ = _waiting.TryRemove(id, out _);
        }
    }

    /// <inheritdoc/>
    public void AnswerWith(Func<ReadOnlyMemory<byte>, CancellationToken, Task<ReadOnlyMemory<byte>>> answer) =>
        Volatile.Write(ref _answer, answer);

    /// <summary>Handles another node's request in the background, because it may take a while.</summary>
    public void Take(NodeId from, DoorAsked asked)
    {
        if (Volatile.Read(ref _answer) is { } answer)
        {
            _ = Task.Run(() => Answer(from, asked, answer));
        }
        else
        {
            env.Peers.Send(from, new DoorAnswered(asked.Id, ReadOnlyMemory<byte>.Empty));
        }
    }

    /// <summary>Completes a pending request. A late response is dropped.</summary>
    public void Take(DoorAnswered answered)
    {
        if (_waiting.TryRemove(answered.Id, out TaskCompletionSource<ReadOnlyMemory<byte>>? waiting))
        {
            _ = waiting.TrySetResult(answered.Answer);
        }
    }

    private async Task Answer(
        NodeId from, DoorAsked asked, Func<ReadOnlyMemory<byte>, CancellationToken, Task<ReadOnlyMemory<byte>>> answer)
    {
        // Requests over the limit are dropped: the sender retries or reports an unknown outcome.
        if (Interlocked.Increment(ref _answering) <= AnsweringMax)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(WaitMsMax), env.Time);
            try
            {
                ReadOnlyMemory<byte> bytes = await answer(asked.Question, timeout.Token);
                if (!changes.IsStopping)
                {
                    env.Peers.Send(from, new DoorAnswered(asked.Id, bytes));
                }
            }
            catch (OperationCanceledException)
            {
                // The sender has timed out too.
            }
        }

        _ = Interlocked.Decrement(ref _answering);
    }
}
