using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// JIT warm-up: parses one synthetic NOT_LEADER response before any leader changes. Otherwise compiling this path on the first error would
/// delay the responses of all partitions of that server. Touches no producer and no server. Thread-safe.
/// </summary>
internal static class NotLeaderWarmUp
{
    private static int _isBegun;

    /// <summary>Runs the warm-up on the thread pool, once per process.</summary>
    public static void Begin()
    {
        if (Interlocked.Exchange(ref _isBegun, 1) == 0)
        {
            _ = Task.Run(Run);
        }
    }

    /// <summary>Parses the synthetic error as the producer would, and returns its leader hint.</summary>
    public static LeaderHint Run()
    {
        ProduceReply response = ProduceStreamMethod.Produce.ResponseMarshaller.Deserialize(new ReadOnlySequence<byte>(BuildResponse()));
        _ = LeaderHint.TryRead(CallErrors.ToException(response.Ack.Error!, default), out LeaderHint hint);
        return hint;
    }

    private static byte[] BuildResponse()
    {
        var refusal = new BrokerError(ErrorCode.NotLeader, "another node leads")
        {
            Metadata = new Dictionary<string, string> { ["leaderNodeId"] = "2", ["leaderEpoch"] = "3" },
        };
        var ack = new ProduceAckView(1, StatusDetails.ToStatus(refusal), 0, 0, default, false, 0);
        byte[] response = new byte[ProduceAckCodec.SizeOf(ack)];
        ProduceAckCodec.Write(ack, response);
        return response;
    }
}
