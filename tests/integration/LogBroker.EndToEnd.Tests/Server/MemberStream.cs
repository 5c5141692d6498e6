using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.EndToEnd.Tests;

/// <summary>One member of a group on a Join stream, with nothing between the test and the wire.</summary>
internal sealed class MemberStream : IDisposable
{
    private readonly AsyncDuplexStreamingCall<JoinRequest, JoinResponse> _stream;

    private MemberStream(AsyncDuplexStreamingCall<JoinRequest, JoinResponse> stream)
    {
        _stream = stream;
    }

    public static JoinRequest Open(string group, string member, params string[] topics)
    {
        var open = new JoinOpen { Group = group, MemberId = member, ClientId = "test" };
        open.Topics.Add(topics);
        return new JoinRequest { Open = open };
    }

    public static async Task<MemberStream> OpenAsync(TestClient client, JoinRequest first)
    {
        var stream = client.Channel.Duplex(GroupMethods.Join);
        await stream.RequestStream.WriteAsync(first);
        return new MemberStream(stream);
    }

    /// <summary>The next message, which must be an assignment.</summary>
    public async Task<Assignment> AssignmentAsync()
    {
        var next = await NextAsync();
        Assert.NotNull(next.Assignment);
        return next.Assignment;
    }

    /// <summary>Acknowledges the member's assignment, and returns the epoch of the response.</summary>
    public async Task<int> HoldAsync(Assignment assignment)
    {
        var heartbeat = new JoinHeartbeat { MemberEpoch = assignment.MemberEpoch, Seen = assignment.Number, HasHeld = true };
        heartbeat.Held.Add(assignment.Partitions);
        await _stream.RequestStream.WriteAsync(new JoinRequest { Heartbeat = heartbeat });
        return (await NextAsync()).Heartbeat.MemberEpoch;
    }

    public async Task<JoinResponse> NextAsync() => await NextOrEndAsync() ?? throw new InvalidOperationException("the join stream ended");

    /// <summary>The next message; null when the broker has ended the stream.</summary>
    public async Task<JoinResponse?> NextOrEndAsync()
    {
        using var timeout = new CancellationTokenSource(TestClient.CallTime);
        return await _stream.ResponseStream.MoveNext(timeout.Token) ? _stream.ResponseStream.Current : null;
    }

    /// <summary>Expects the stream to end with an error, and returns its status, reason and message.</summary>
    public async Task<(StatusCode Code, string Reason, string Message)> RefusedAsync() =>
        TestClient.Explain(await Assert.ThrowsAsync<RpcException>(async () => await NextOrEndAsync()));

    public void Dispose() => _stream.Dispose();
}
