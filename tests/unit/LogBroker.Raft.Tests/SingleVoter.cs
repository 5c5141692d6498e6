using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>
/// A single voter whose log, disk and state store are plain values. Flushed entries survive <see cref="Crash"/>, and so may any prefix of
/// the others. Applies the core's effects as a driver does.
/// </summary>
internal sealed class SingleVoter
{
    public static readonly NodeId Node = new(1);
    public static readonly DirectoryId Directory = new(new Guid("00000000-0000-0000-0000-00000000d15c"));

    private readonly List<EpochMarker> _markers = [];
    private HardState? _stored;
    private LogPosition _flushed;

    public SingleVoter() => Core = Start();

    public RaftCore Core { get; private set; }

    public Offset HighWatermarkCheckpoint { get; set; }

    public List<Epoch> Led { get; } = [];

    public IReadOnlyList<EpochMarker> Markers => _markers;

    public static RaftConfig Config { get; } = new(Node, Directory, [Node], HasVotingRights: true);

    /// <summary>Ticks and applies the effects until the epoch marker is appended, without a flush.</summary>
    public void Lead()
    {
        Core.Tick();
        Carry();
        Carry();
    }

    /// <summary>Applies one batch of effects.</summary>
    public RaftReady Carry()
    {
        RaftReady ready = Core.TakeReady();
        if (ready.Persist is { } state)
        {
            _stored = state;
            Core.HardStatePersisted(state);
        }

        if (ready.AppendMarker is { } marker)
        {
            Assert.True(_stored?.Epoch >= marker.Epoch, "R2: hard state first");
            _markers.Add(marker);
            Core.MarkerAppended(marker);
            Led.Add(marker.Epoch);
        }

        return ready;
    }

    public void Flush()
    {
        _flushed = Core.AppendedPosition;
        Core.Flushed(_flushed);
    }

    public void Append(int records) => Core.Appended(Core.End + records);

    /// <summary>Loses all unflushed entries except the first <paramref name="entriesKept"/>, and restarts.</summary>
    public void Crash(int entriesKept = 0, bool losesState = false)
    {
        Offset end = Core.End;
        int markersKept = _markers.FindLastIndex(r => r.Epoch <= _flushed.Epoch) + 1;
        Offset at = _flushed.Offset;
        while (entriesKept > 0)
        {
            if (markersKept < _markers.Count && _markers[markersKept].Start == at)
            {
                markersKept++;
            }
            else if (at < end)
            {
                at += 1;
            }

            entriesKept--;
        }

        _markers.RemoveRange(markersKept, _markers.Count - markersKept);
        _stored = losesState ? null : _stored;
        Core = Start(at);
        _flushed = Core.AppendedPosition;
    }

    private RaftCore Start(Offset end = default) => new(
        Config,
        new RecoveredReplica(_stored, [new EpochMarker(Epoch.None, Offset.Zero), .. _markers], Offset.Zero, end, HighWatermarkCheckpoint));
}
