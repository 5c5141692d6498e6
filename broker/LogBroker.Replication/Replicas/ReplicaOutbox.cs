using LogBroker.Protocol;
using LogBroker.Raft;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Sends a replica's messages: those of the core and, as leader, the log entries that each follower waits for. For a follower that is
/// catching up, entries are read on threads that may block on the disk, one read per partition at a time, in larger pieces
/// (<see cref="CatchUpShares"/>), and yield to traffic at the log tail. Learners get what <see cref="LearnerCopies"/> allows. Used only
/// from the partition's loop.
/// </summary>
internal sealed class ReplicaOutbox(ReplicaContext replica, ProducerSnapshotTransfer snapshotTransfer, LearnerCopies copies)
{
    /// <summary>A follower that lags by more records than this is in catch-up mode.</summary>
    private const long CatchUpRecords = 50_000;

    /// <summary>A follower that lags by more bytes than this is in catch-up mode too. Estimated from the records sent last.</summary>
    private const long CatchUpBytes = 16 * 1024 * 1024;

    private (LogPosition After, LogSlice Entries)? _justAppended;
    private bool _isColdReading;
    private long _recordBytes;

    /// <summary>
    /// A read in flight. Entries are sent only in the epoch in which they were requested: a leader that was deposed and re-elected may have
    /// truncated its log meanwhile, while its follower is still at the same position.
    /// </summary>
    internal readonly record struct ColdRead(NodeId To, LogPosition Position, Epoch Epoch);

    public void Send(IReadOnlyList<RaftEnvelope> messages)
    {
        for (int i = 0; i < messages.Count; i++)
        {
            Send(messages[i].To, new PartitionMessage(replica.Id, replica.Identity.Directory, messages[i].Message));
        }
    }

    /// <summary>
    /// Keeps a tiny append until the end of this poll, if a follower waits for exactly that. It then need not be read back from the log.
    /// </summary>
    public void OnAppended(LogPosition before, Offset end, ReadOnlySpan<Memory<byte>> batches, int bytes)
    {
        _justAppended = null;
        if (bytes > LogEnvironment.TinyAppendBytesMax || !IsAwaited(before))
        {
            return;
        }

        byte[] copy = GC.AllocateUninitializedArray<byte>(bytes);
        Span<byte> rest = copy;
        foreach (Memory<byte> batch in batches)
        {
            batch.Span.CopyTo(rest);
            rest = rest[batch.Length..];
        }

        _justAppended = (before, new ArraySlice(copy, before.Offset, end));
    }

    /// <summary>As leader, responds to each waiting follower for which a response is due.</summary>
    public void ServeFollowers()
    {
        copies.IsThrottled = false;
        var justAppended = _justAppended;
        _justAppended = null;
        if (!replica.Core.IsLeader || replica.Lifecycle == ReplicaLifecycle.Stopped)
        {
            return;
        }

        IReadOnlyList<Progress> peers = replica.Core.Peers;
        for (int i = 0; i < peers.Count; i++)
        {
            if (replica.Core.MustSendVotingRights(peers[i]) && snapshotTransfer.MayGrantVotingRights())
            {
                Respond(peers[i], null, grantsVotingRights: true); // sent separately: its payload is not log entries
            }

            if (replica.Core.IsResponseDue(peers[i], mayGrantVotingRights: false))
            {
                Serve(peers[i], justAppended?.After == peers[i].Position ? justAppended?.Entries : null);
            }
        }
    }

    /// <summary>Sends the entries that were read, unless the follower no longer waits for them.</summary>
    internal void CompleteColdRead(in ColdRead request, Result<LogSlice> read)
    {
        _isColdReading = false;
        NodeId to = request.To;
        bool isStillLeader = replica.Core.IsLeader && replica.Core.Epoch == request.Epoch && replica.Lifecycle != ReplicaLifecycle.Stopped;
        Progress? peer = isStillLeader ? replica.Core.FindPeer(to) : null;
        if (peer is { WantsEntries: true } && peer.Position == request.Position)
        {
            SendEntries(peer, read);
        }
        else if (read.IsOk)
        {
            read.Value.Dispose();
        }
    }

    private bool IsAwaited(LogPosition position)
    {
        IReadOnlyList<Progress> peers = replica.Core.Peers;
        for (int i = 0; i < peers.Count; i++)
        {
            if (peers[i].WantsEntries && peers[i].Position == position)
            {
                return true;
            }
        }

        return false;
    }

    private void Serve(Progress peer, LogSlice? justAppended)
    {
        bool hasEntries = peer.WantsEntries && peer.Position < replica.Core.AppendedPosition;
        if (!hasEntries)
        {
            Respond(peer, null);
            return;
        }

        long lagRecords = replica.Core.End - peer.Position.Offset;
        long lagBytes = lagRecords * _recordBytes;
        bool isCatchUp = lagRecords > CatchUpRecords || lagBytes > CatchUpBytes;
        ClusterSettings settings = replica.Self.Settings.Cluster!;
        int bytesMax = copies.BytesAllowed(peer, settings.FetchBytesMax);
        if (bytesMax == 0)
        {
            return;
        }

        if (replica.Env.Peers.QueuedBytes(peer.Node) >= QueuedBytesMax(settings, isCatchUp, lagBytes))
        {
            replica.Env.Peers.WaitForCapacity(peer.Node, replica.Scheduler);
            return;
        }

        if (justAppended is not null && justAppended.Length <= bytesMax)
        {
            SendEntries(peer, justAppended);
            return;
        }

        if (isCatchUp && bytesMax == settings.FetchBytesMax)
        {
            // Only after the capacity check, so that a follower that must wait takes no share.
            bytesMax = copies.BytesAllowed(peer, replica.Env.CatchUps.BytesMax(peer.Node, replica.Id, settings, replica.Self.MonotonicMs));
        }

        if (isCatchUp && replica.Env.Threads.Cold is { } cold)
        {
            ReadCold(cold, peer, bytesMax);
            return;
        }

        SendEntries(peer, replica.Log.ReadEntries(peer.Position, bytesMax));
    }

    /// <summary>How full a peer's send queue may be. Catching up yields to replicas at the tail, and those yield to small writes.</summary>
    private static long QueuedBytesMax(ClusterSettings settings, bool isCatchUp, long lagBytes)
    {
        if (isCatchUp)
        {
            return settings.PeerBytesMax / 8;
        }

        return lagBytes <= ClusterSettings.SmallEntriesBytesMax ? 2 * settings.PeerBytesMax : settings.PeerBytesMax;
    }

    private void ReadCold(ColdReads cold, Progress peer, int bytesMax)
    {
        if (_isColdReading)
        {
            return;
        }

        _isColdReading = true;
        var request = new ColdRead(peer.Node, peer.Position, replica.Core.Epoch);
        _ = cold.Run(() =>
        {
            Action completion;
            try
            {
                Result<LogSlice> read = replica.Log.ReadEntries(request.Position, bytesMax);
                completion = read is { IsOk: false, Error: { Code: ErrorCode.Busy } busy }
                    ? () => FailColdRead(request, new IOException(busy.Message))
                    : () => CompleteColdRead(request, read);
            }
            catch (Exception e)
            {
                completion = () => FailColdRead(request, e);
            }

            replica.Scheduler.Post(completion);
            return true;
        });
    }

    /// <summary>Handles a read failure that is not caused by the log. The read is retried at the follower's next fetch.</summary>
    private void FailColdRead(in ColdRead request, Exception why)
    {
        _isColdReading = false;
        ReplicationLog.CatchUpUnreadable(replica.Self.Log, replica.Name.ToString(), request.Position.ToString(), request.To.Value, why);
        replica.Core.PeerLost(request.To);
    }

    private void SendEntries(Progress peer, in Result<LogSlice> read)
    {
        if (!read.IsOk)
        {
            return; // on damage the leader steps down in this poll; a moved log start is reported at the next fetch
        }

        if (read.Value.Length == 0)
        {
            read.Value.Dispose();
            return;
        }

        _recordBytes = read.Value.Length / Math.Max(1, read.Value.NextOffset - read.Value.BaseOffset);
        copies.OnSent(peer, read.Value.Length);
        Respond(peer, read.Value);
    }

    private void Respond(Progress peer, LogSlice? entries, bool grantsVotingRights = false)
    {
        FetchResult result = replica.Core.Respond(peer, entries is not null, grantsVotingRights);
        if (result.Outcome != FetchOutcome.Entries)
        {
            entries?.Dispose(); // the log start has overtaken the position
            entries = null;
        }
        else if (entries?.Length > ClusterSettings.SmallEntriesBytesMax)
        {
            peer.OnLargeEntriesSent();
        }

        Send(peer.Node, new PartitionMessage(replica.Id, replica.Identity.Directory, result)
        {
            Entries = entries,
            AppendedMs = entries is null ? 0 : replica.Log.AppendedMsOf(result.RequestedPosition.Offset, timestampMs: 0),
            AppendedByMs = entries is null ? 0 : replica.Log.FinalAppendedByMs(entries.NextOffset - 1) ?? 0,
        });
    }

    private void Send(NodeId to, PartitionMessage message) => replica.Env.Peers.Send(to, snapshotTransfer.With(message));
}
