using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Reads one made-up "not leader" in memory, so that this code is compiled before a leader changes. The first refusal of a process would
/// hold up the answers for all partitions of its server meanwhile. Touches no producer and no server. Thread-safe.
/// </summary>
internal static class RefusalRehearsal
{
    private static int _isBegun;

    /// <summary>Has it run on the thread pool, once in a process.</summary>
    public static void Begin()
    {
        if (Interlocked.Exchange(ref _isBegun, 1) == 0)
        {
            _ = Task.Run(Run);
        }
    }

    /// <summary>The leader that the refusal names, as the producer would read it.</summary>
    public static LeaderHint Run()
    {
        ProduceIn answer = ProduceStreamMethod.Produce.ResponseMarshaller.Deserialize(new ReadOnlySequence<byte>(Answer()));
        _ = LeaderHint.TryRead(CallErrors.ToException(answer.Ack.Error!, default), out LeaderHint hint);
        return hint;
    }

    private static byte[] Answer()
    {
        var refusal = new BrokerError(ErrorCode.NotLeader, "another node leads")
        {
            Metadata = new Dictionary<string, string> { ["leaderNodeId"] = "2", ["leaderEpoch"] = "3" },
        };
        var ack = new ProduceAckView(1, StatusDetails.ToStatus(refusal), 0, 0, default, false, 0);
        byte[] answer = new byte[ProduceAckCodec.SizeOf(ack)];
        ProduceAckCodec.Write(ack, answer);
        return answer;
    }
}
