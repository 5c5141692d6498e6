using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// The disk of this node among those of a cluster: its age, and whether the others know it to be a copy of an earlier moment. Until they
/// have answered, the node says and hears nothing of partitions, as if it had not started yet: an old copy has forgotten votes that it gave
/// and records that it acknowledged, and a majority with it could elect a leader without them.
/// It waits for all others, but not for ever: once enough have answered (<see cref="DiskWitnesses"/>), those that stay silent for
/// <see cref="PatienceTicks"/> count as down, and so do those that live and do not answer for five times as long: their disk hangs. Where
/// the files are not those that were here at the last start, somebody copied them, and it does wait for all.
/// Ownership: thread-safe by one lock; the age is stored by the queue of hard states.
/// </summary>
internal sealed class OwnDisk
{
    /// <summary>Ticks for which silent nodes are waited for: two seconds.</summary>
    public const int PatienceTicks = 40;

    /// <summary>Ticks between two rises of the age while something is written: a second.</summary>
    public const int StampTicks = 20;

    private readonly HardStateQueue _store;
    private readonly BootId _boot;
    private readonly long _birth;
    private readonly Lock _lock = new();
    private readonly HashSet<NodeId> _heard = [];
    private readonly HashSet<NodeId> _answered = [];
    private DiskAge _age;
    private long _startAge;
    private long _knownBirth;
    private long _ticks;
    private long _written;
    private bool _isStamping;
    private bool _isNew;
    private volatile bool _maySpeak;
    private NodeId _accuser;

    /// <summary>
    /// Notes durably that a disk is started once more, before anybody hears of it. A new one has promised nothing: it waits for nobody.
    /// </summary>
    public OwnDisk(IStateStore state, HardStateQueue store, BootId boot, bool hasPeers, DataDirectory directory, bool isNew)
    {
        _store = store;
        _boot = boot;
        _isNew = isNew;
        _birth = directory.Birth;
        DirectoryId id = directory.Meta.DirectoryId;
        DiskAge before = DiskAge.Load(state, out long birth);
        bool isKnown = before.Directory == id;
        _knownBirth = isKnown && birth != 0 ? birth : _birth;
        _age = (isKnown ? before : new DiskAge(id, 0)).Started;
        _startAge = _age.Age;
        _maySpeak = isNew || !hasPeers;
        state.Write(new StateBatch().Put(DiskAge.Key, _age.ToValue(_knownBirth)), sync: true);
    }

    /// <summary>The disk and its age, which is durable.</summary>
    public DiskAge Age
    {
        get
        {
            lock (_lock)
            {
                return _age;
            }
        }
    }

    /// <summary>True when the node may take part in partitions.</summary>
    public bool MaySpeak => _maySpeak;

    /// <summary>Who knows that the disk is an old copy, or none.</summary>
    public NodeId Accuser
    {
        get
        {
            lock (_lock)
            {
                return _accuser;
            }
        }
    }

    private bool IsCopied => _birth != 0 && _birth != _knownBirth;

    /// <summary>A heartbeat of another node: it may say what that one knows of this disk.</summary>
    public void Heard(NodeId from, Heartbeat heartbeat)
    {
        lock (_lock)
        {
            _heard.Add(from);
            DiskNote note = heartbeat.Noted;
            bool isOfThis = heartbeat.EchoBoot == _boot && note.Disk.Directory == _age.Directory;
            if (isOfThis && note.IsOldCopy)
            {
                _accuser = from;
                _maySpeak = false;
            }
            else if (heartbeat.Disk.Age == 0 || (isOfThis && note.Disk.Age >= _startAge))
            {
                _answered.Add(from); // an older version notes nothing, so it has nothing to say
            }
        }
    }

    /// <summary>
    /// The disk is another one from here on, as far as the others are concerned: it has promised nothing yet. Stored behind whatever age of
    /// the old one is still on its way.
    /// </summary>
    public void Renew(DirectoryId directory)
    {
        var age = new DiskAge(directory, 1);
        _store.Request(DiskAge.Key, age.ToValue(_birth), () =>
        {
            lock (_lock)
            {
                (_age, _startAge, _knownBirth) = (age, age.Age, _birth);
                _accuser = NodeId.None;
                _isNew = true;
            }
        });
    }

    /// <summary>Time passes; what comes of it.</summary>
    /// <param name="written">Rises with everything that is made durable.</param>
    /// <param name="mayStore">False while there is no room.</param>
    /// <param name="witnesses">Whose answers count.</param>
    public DiskTurn Tick(long written, bool mayStore, in DiskWitnesses witnesses)
    {
        lock (_lock)
        {
            _ticks++;
            if (_accuser != NodeId.None)
            {
                return DiskTurn.None;
            }

            if (_ticks % StampTicks == 0 && written != _written && mayStore && !_isStamping)
            {
                _written = written;
                Stamp();
            }

            if (_maySpeak)
            {
                return DiskTurn.None;
            }

            int patience = _answered.Count == _heard.Count ? PatienceTicks : 5 * PatienceTicks;
            bool isOver = _ticks >= patience && witnesses.AreEnough(_answered) && !IsCopied;
            if (_isNew || witnesses.AreAll(_answered) || isOver)
            {
                AcceptFiles();
                _written = -1; // it promises things from here on, so that a copy from before is an old one
                _maySpeak = true;
                return DiskTurn.Speaks;
            }

            return _ticks == PatienceTicks && IsCopied ? DiskTurn.WaitsForAll : DiskTurn.None;
        }
    }

    /// <summary>Copied files that nobody knows to be old are those of this disk from here on.</summary>
    private void AcceptFiles()
    {
        if (IsCopied)
        {
            _knownBirth = _birth;
            Stamp();
        }
    }

    private void Stamp()
    {
        _isStamping = true;
        DiskAge next = _age.Later;
        _store.Request(DiskAge.Key, next.ToValue(_knownBirth), () =>
        {
            lock (_lock)
            {
                _isStamping = false;
                _age = next;
            }
        });
    }
}

/// <summary>What came of a tick.</summary>
internal enum DiskTurn
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>The node takes part in partitions from now on.</summary>
    Speaks,

    /// <summary>The files were copied, and some other node is still silent.</summary>
    WaitsForAll,
}
