using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Replication;

namespace LogBroker.Server;

/// <summary>
/// One frame on a peer stream: a broker message or a transport message. Hot-path messages use hand-written codecs, the rest generated ones.
/// Immutable; a slice or buffer in it has one owner.
/// </summary>
/// <param name="Kind">Which member of the frame it is.</param>
/// <param name="Message">The broker's message; null for a transport message, and for a fetch response that is not intact.</param>
/// <param name="Body">The protobuf form. Set for all but hot-path messages when sending, for transport messages when receiving.</param>
internal sealed record PeerFrame(PeerFrameKind Kind, PeerMessage? Message, IMessage? Body)
{
    /// <summary>Bytes of log entries to send.</summary>
    public int EntryBytes => (Message as PartitionMessage)?.Items?.Length ?? 0;

    /// <summary>True for responses, which travel on the accepted stream; everything else uses the dialed one.</summary>
    public bool IsResponse =>
        Kind is PeerFrameKind.FetchAnswer or PeerFrameKind.DoorAnswered || Message is PartitionMessage { Message: VoteResult };

    /// <summary>A message to send.</summary>
    public static PeerFrame Of(PeerMessage message) => message switch
    {
        PartitionMessage { Message: FetchRequest } => new PeerFrame(PeerFrameKind.Fetch, message, null),
        PartitionMessage { Message: FetchResult } => new PeerFrame(PeerFrameKind.FetchAnswer, message, null),
        Heartbeat => new PeerFrame(PeerFrameKind.Heartbeat, message, null),
        _ => PeerTranslation.ToFrame(message),
    };

    /// <summary>Releases what the frame owns: the slice of an outgoing frame, or the buffer of a received one.</summary>
    public void Release()
    {
        if (Message is PartitionMessage message)
        {
            message.Items?.Dispose();
            message.Received?.Return();
        }
    }
}
