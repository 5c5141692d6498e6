using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Tracks the generation of this node's data directory (a counter that rises with starts and writes), and whether a peer has seen a later
/// one, which makes the directory a stale copy. Until the peers have responded, the node neither sends nor accepts partition messages: a
/// stale copy has lost votes that it gave and records that it acknowledged, and a majority that includes it could elect a leader without
/// those records. It waits for all peers, with a timeout. Once enough have responded (<see cref="ConfirmingPeers"/>), peers count as down
/// if they stay unreachable for <see cref="TimeoutTicks"/>, or if they are alive but do not confirm for five times as long (their disk
/// hangs). If the files were copied since the last start, there is no timeout. Thread-safe: one lock; writes go through the hard state
/// queue.
/// </summary>
public sealed class OwnDisk
{
    /// <summary>Ticks to wait for unreachable nodes: two seconds.</summary>
    internal const int TimeoutTicks = 40;

    /// <summary>Ticks between generation increments while there are writes: a second.</summary>
    internal const int GenerationTicks = 20;

    private readonly HardStateQueue _store;
    private readonly BootId _boot;
    private readonly long _creationTime;
    private readonly Lock _lock = new();
    private readonly HashSet<NodeId> _responded = [];
    private readonly HashSet<NodeId> _confirmed = [];
    private DiskGeneration _generation;
    private long _startGeneration;
    private long _knownCreationTime;
    private long _ticks;
    private long _written;
    private bool _isAdvancing;
    private bool _isNew;
    private volatile bool _mayParticipate;
    private NodeId _staleReporter;

    /// <summary>Durably increments the generation before any peer sees it. A new directory has lost nothing, so it does not wait.</summary>
    internal OwnDisk(IStateStore state, HardStateQueue store, BootId boot, bool hasPeers, DataDirectory directory, bool isNew)
    {
        _store = store;
        _boot = boot;
        _isNew = isNew;
        _creationTime = directory.CreationTime;
        DirectoryId id = directory.Meta.DirectoryId;
        DiskGeneration before = DiskGeneration.Load(state, out long storedCreationTime);
        bool isKnown = before.Directory == id;
        _knownCreationTime = isKnown && storedCreationTime != 0 ? storedCreationTime : _creationTime;
        _generation = (isKnown ? before : new DiskGeneration(id, 0)).AfterStart;
        _startGeneration = _generation.Generation;
        _mayParticipate = isNew || !hasPeers;
        state.Write(new StateBatch().Put(DiskGeneration.Key, _generation.ToValue(_knownCreationTime)), sync: true);
    }

    /// <summary>The directory and its durable generation.</summary>
    internal DiskGeneration Generation
    {
        get
        {
            lock (_lock)
            {
                return _generation;
            }
        }
    }

    /// <summary>True when the node may take part in partitions.</summary>
    public bool MayParticipate => _mayParticipate;

    /// <summary>The peer that reported the directory as stale, or none.</summary>
    public NodeId StaleReporter
    {
        get
        {
            lock (_lock)
            {
                return _staleReporter;
            }
        }
    }

    private bool IsCopied => _creationTime != 0 && _creationTime != _knownCreationTime;

    /// <summary>Handles a peer's heartbeat, which may confirm this directory or report it as stale.</summary>
    /// <param name="from">The peer.</param>
    /// <param name="echoBoot">The run of this node that it last heard from.</param>
    /// <param name="stored">What it has stored about this node's directory.</param>
    internal void OnHeartbeat(NodeId from, BootId echoBoot, StoredGeneration stored)
    {
        lock (_lock)
        {
            _responded.Add(from);
            bool isAboutThisRun = echoBoot == _boot && stored.Disk.Directory == _generation.Directory;
            if (isAboutThisRun && stored.IsStale)
            {
                _staleReporter = from;
                _mayParticipate = false;
            }
            else if (isAboutThisRun && stored.Disk.Generation >= _startGeneration)
            {
                _confirmed.Add(from);
            }
        }
    }

    /// <summary>Switches to a new directory id. It is stored after any in-flight write of the old directory's generation.</summary>
    public void Renew(DirectoryId directory)
    {
        var generation = new DiskGeneration(directory, 1);
        _store.Request(DiskGeneration.Key, generation.ToValue(_creationTime), () =>
        {
            lock (_lock)
            {
                _generation = generation;
                _startGeneration = generation.Generation;
                _knownCreationTime = _creationTime;
                _staleReporter = NodeId.None;
                _isNew = true;
            }
        });
    }

    /// <summary>Advances one tick.</summary>
    /// <param name="written">A counter that rises with every durable write.</param>
    /// <param name="mayStore">False while the disk is full.</param>
    /// <param name="confirming">The peers whose responses count.</param>
    public DiskTickResult Tick(long written, bool mayStore, in ConfirmingPeers confirming)
    {
        lock (_lock)
        {
            _ticks++;
            if (_staleReporter != NodeId.None)
            {
                return DiskTickResult.None;
            }

            if (_ticks % GenerationTicks == 0 && written != _written && mayStore && !_isAdvancing)
            {
                _written = written;
                AdvanceGeneration();
            }

            if (_mayParticipate)
            {
                return DiskTickResult.None;
            }

            int timeoutTicks = _confirmed.Count == _responded.Count ? TimeoutTicks : 5 * TimeoutTicks;
            bool hasTimedOut = _ticks >= timeoutTicks && confirming.AreEnough(_confirmed) && !IsCopied;
            if (_isNew || confirming.AreAll(_confirmed) || hasTimedOut)
            {
                AcceptFiles();
                _written = -1; // forces a new generation: the node votes from now on, so earlier copies are stale
                _mayParticipate = true;
                return DiskTickResult.Confirmed;
            }

            return _ticks == TimeoutTicks && IsCopied ? DiskTickResult.WaitsForAll : DiskTickResult.None;
        }
    }

    /// <summary>Accepts copied files as this directory's own, once no peer has reported them as stale.</summary>
    private void AcceptFiles()
    {
        if (IsCopied)
        {
            _knownCreationTime = _creationTime;
            AdvanceGeneration();
        }
    }

    private void AdvanceGeneration()
    {
        _isAdvancing = true;
        DiskGeneration next = _generation.AfterSecond;
        _store.Request(DiskGeneration.Key, next.ToValue(_knownCreationTime), () =>
        {
            lock (_lock)
            {
                _isAdvancing = false;
                _generation = next;
            }
        });
    }
}

public enum DiskTickResult
{
    None,

    /// <summary>The node takes part in partitions from now on.</summary>
    Confirmed,

    /// <summary>The files were copied, and a peer has not responded yet.</summary>
    WaitsForAll,
}
