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

    private readonly List<EpochRow> _rows = [];
    private HardState? _stored;
    private LogPosition _flushed;

    public SingleVoter() => Core = Start();

    public RaftCore Core { get; private set; }

    public Offset HighWatermarkCheckpoint { get; set; }

    public List<Epoch> Led { get; } = [];

    public IReadOnlyList<EpochRow> Rows => _rows;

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

        if (ready.AppendMarker is { } row)
        {
            Assert.True(_stored?.Epoch >= row.Epoch, "R2: hard state first");
            _rows.Add(row);
            Core.MarkerAppended(row);
            Led.Add(row.Epoch);
        }

        return ready;
    }

    public void Flush()
    {
        _flushed = Core.AppendedPosition;
        Core.Flushed(_flushed);
    }

    public void Append(int records) => Core.Appended(Core.End + records);

    /// <summary>Loses all unflushed entries except the first <paramref name="itemsKept"/>, and restarts.</summary>
    public void Crash(int itemsKept = 0, bool losesState = false)
    {
        Offset end = Core.End;
        int rowsKept = _rows.FindLastIndex(r => r.Epoch <= _flushed.Epoch) + 1;
        Offset at = _flushed.Offset;
        while (itemsKept > 0)
        {
            if (rowsKept < _rows.Count && _rows[rowsKept].Start == at)
            {
                rowsKept++;
            }
            else if (at < end)
            {
                at += 1;
            }

            itemsKept--;
        }

        _rows.RemoveRange(rowsKept, _rows.Count - rowsKept);
        _stored = losesState ? null : _stored;
        Core = Start(at);
        _flushed = Core.AppendedPosition;
    }

    private RaftCore Start(Offset end = default) => new(
        Config,
        new RecoveredReplica(_stored, [new EpochRow(Epoch.None, Offset.Zero), .. _rows], Offset.Zero, end, HighWatermarkCheckpoint));
}
