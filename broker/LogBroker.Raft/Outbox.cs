using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// Queues outgoing messages. A message that reveals a hard state waits until that state, or a later one, is durable (R2). Messages may
/// be lost, so waiting ones are dropped on a newer epoch or when there are too many. Owned by one <see cref="RaftCore"/>.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
internal sealed class Outbox
{
    private const int PendingMax = 256;
    private readonly List<(RaftEnvelope Envelope, HardState Revealed)> _pending = [];

    public bool IsEmpty => _pending.Count == 0;

    /// <summary>Adds a message that was created while <paramref name="revealed"/> was the hard state.</summary>
    public void Add(NodeId to, RaftMessage message, HardState revealed)
    {
        if (_pending.Count == PendingMax)
        {
            _pending.RemoveAt(0);
        }

        _pending.Add((new RaftEnvelope(to, message), revealed));
    }

    /// <summary>Drops the messages that the durable state does not cover: their epoch is over.</summary>
    public void DropUncovered(HardState persisted) => _pending.RemoveAll(h => !persisted.Covers(h.Revealed));

    /// <summary>Dequeues all messages that may be sent, in order.</summary>
    public IReadOnlyList<RaftEnvelope> DequeueSendable(HardState persisted)
    {
        if (_pending.Count == 0)
        {
            return [];
        }

        List<RaftEnvelope>? sendable = null;
        int kept = 0;
        for (int i = 0; i < _pending.Count; i++)
        {
            if (persisted.Covers(_pending[i].Revealed))
            {
                (sendable ??= []).Add(_pending[i].Envelope);
            }
            else
            {
                _pending[kept++] = _pending[i];
            }
        }

        _pending.RemoveRange(kept, _pending.Count - kept);
        return sendable ?? (IReadOnlyList<RaftEnvelope>)[];
    }
}
