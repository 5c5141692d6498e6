using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Replication;

namespace LogBroker.Server.Peers;

/// <summary>
/// One frame on a peer stream: a broker message or a transport message. Hot-path messages use hand-written codecs, the rest generated ones.
/// Immutable; a slice or buffer in it has one owner.
/// </summary>
/// <param name="Kind">The type of the frame: which field of the protobuf oneof is set.</param>
/// <param name="Message">The broker's message; null for a transport message, or if the sender failed to read the log entries.</param>
/// <param name="Body">The protobuf form. Set for all but hot-path messages when sending, for transport messages when receiving.</param>
internal sealed record PeerFrame(PeerFrameKind Kind, PeerMessage? Message, IMessage? Body)
{
    /// <summary>Bytes of log entries to send.</summary>
    public int EntryBytes => (Message as PartitionMessage)?.Entries?.Length ?? 0;

    /// <summary>
    /// True for responses to fetches, forwarded requests, requests for copies and votes. A node sends those on the
    /// stream that it accepted, and everything else on the stream that it dialed.
    /// </summary>
    public bool IsResponse => Kind is PeerFrameKind.FetchResponse or PeerFrameKind.ForwardedResponse or PeerFrameKind.CopiesResponse
        || Message is PartitionMessage { Message: VoteResult };

    /// <summary>True for a fetch response, outgoing or received, with more than a few log entries.</summary>
    public bool IsLarge => Message
        is PartitionMessage { Entries.Length: > ClusterSettings.SmallEntriesBytesMax }
        or PartitionMessage { Received.Length: > ClusterSettings.SmallEntriesBytesMax };

    /// <summary>Wraps a message in a frame for sending.</summary>
    public static PeerFrame Of(PeerMessage message) => message switch
    {
        PartitionMessage { Message: FetchRequest } => new PeerFrame(PeerFrameKind.Fetch, message, null),
        PartitionMessage { Message: FetchResult } => new PeerFrame(PeerFrameKind.FetchResponse, message, null),
        Heartbeat => new PeerFrame(PeerFrameKind.Heartbeat, message, null),
        _ => PeerTranslation.ToFrame(message),
    };

    /// <summary>Moves the log entries into memory, so that writing the frame cannot wait for the disk. Null if unreadable.</summary>
    public PeerFrame? TryLoad()
    {
        if (Message is not PartitionMessage { Entries: { } entries and not ArraySlice } message)
        {
            return this;
        }

        var bytes = new byte[entries.Length];
        try
        {
            entries.CopyTo(0, bytes);
        }
        catch (IOException)
        {
            return null;
        }

        var loaded = new ArraySlice(bytes, entries.BaseOffset, entries.NextOffset);
        entries.Dispose();
        return this with { Message = message with { Entries = loaded } };
    }

    /// <summary>Releases what the frame owns: the slice of an outgoing frame, or the buffer of a received one.</summary>
    public void Release()
    {
        if (Message is PartitionMessage message)
        {
            message.Entries?.Dispose();
            message.Received?.Return();
        }
    }
}
