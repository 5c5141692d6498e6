using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Stores each peer's data directory and its generation, a counter that exposes a directory restored from an old copy. In the state store:
/// <code>ndisk-of/ID  u8 version = 1 | i32 node | 16 bytes boot id | i64 generation | u8 1 if another directory replaced it</code>
/// One entry for each directory that a node ever had. Failure policy: a malformed value is treated as missing.
/// Thread-safe: one lock; writes go through the hard state queue.
/// </summary>
public sealed class KnownDisks
{
    private const byte Version = 1;
    private const int ValueBytes = 1 + 4 + 16 + 8 + 1;
    private static readonly byte[] Prefix = StateKey.OfNode("disk-of/"u8);

    private readonly HardStateQueue _store;
    private readonly Lock _lock = new();
    private readonly Dictionary<DirectoryId, KnownDirectory> _disks = [];
    private readonly Dictionary<NodeId, (BootId Boot, DirectoryId Disk, bool IsStale)> _lastReported = [];

    internal KnownDisks(IStateStore state, HardStateQueue store)
    {
        _store = store;
        foreach ((byte[] key, byte[] value) in state.Scan(Prefix))
        {
            if (key.Length == Prefix.Length + 16 && Read(value) is { } known)
            {
                _disks.Add(new DirectoryId(new Guid(key.AsSpan(Prefix.Length), bigEndian: true)), known);
            }
        }
    }

    /// <summary>True if a store proves that a directory which restarts at this generation is stale.</summary>
    internal static bool ProvesStale(IStateStore state, DiskGeneration disk) =>
        state.Get(KeyOf(disk.Directory)) is { } value && Read(value) is { } known
            && (known.IsReplaced || known.Generation >= disk.Generation);

    /// <summary>Adds the deletion of all entries to a batch.</summary>
    internal static void Forget(IStateStore state, StateBatch batch)
    {
        foreach ((byte[] key, _) in state.Scan(Prefix))
        {
            batch.Delete(key);
        }
    }

    /// <summary>Handles a peer's generation. A new one is stored asynchronously, and confirmed to the peer once it is durable.</summary>
    internal void OnHeartbeat(PeerIdentity from, DiskGeneration disk)
    {
        lock (_lock)
        {
            KnownDirectory? known = _disks.GetValueOrDefault(disk.Directory);
            bool isStale = known is not null && (known.IsReplaced || (known.Boot != from.Boot && disk.Generation <= known.Generation));
            _lastReported[from.Node] = (from.Boot, disk.Directory, isStale);
            if (isStale || (known is not null && known.Boot == from.Boot && disk.Generation <= known.Generation))
            {
                return;
            }

            if (known is null)
            {
                MarkOthersReplaced(from.Node);
                _disks.Add(disk.Directory, known = new KnownDirectory());
            }

            if (known.Boot != from.Boot)
            {
                known.Stored = 0;
            }

            known.Node = from.Node;
            known.Boot = from.Boot;
            known.Generation = disk.Generation;
            Store(disk.Directory, known);
        }
    }

    /// <summary>The response to one run of a peer about its data directory.</summary>
    internal StoredGeneration GenerationFor(NodeId peer, BootId boot)
    {
        lock (_lock)
        {
            return _lastReported.TryGetValue(peer, out (BootId Boot, DirectoryId Disk, bool IsStale) last) && last.Boot == boot
                ? new StoredGeneration(new DiskGeneration(last.Disk, last.IsStale ? 0 : _disks[last.Disk].Stored), last.IsStale)
                : default;
        }
    }

    /// <summary>True if a peer reported this directory last, and it is a stale copy. The peer is about to give it a new id.</summary>
    public bool IsReportedStale(NodeId peer, DirectoryId directory)
    {
        lock (_lock)
        {
            return _lastReported.TryGetValue(peer, out (BootId Boot, DirectoryId Disk, bool IsStale) last)
                && last.Disk == directory
                && last.IsStale;
        }
    }

    /// <summary>A node has one data directory at a time, so any earlier one is stale if it comes back.</summary>
    private void MarkOthersReplaced(NodeId node)
    {
        foreach ((DirectoryId directory, KnownDirectory other) in _disks)
        {
            if (other.Node == node && !other.IsReplaced)
            {
                other.IsReplaced = true;
                Store(directory, other);
            }
        }
    }

    private void Store(DirectoryId directory, KnownDirectory known)
    {
        BootId boot = known.Boot;
        long generation = known.Generation;
        _store.Request(KeyOf(directory), ValueOf(known), () =>
        {
            lock (_lock)
            {
                if (known.Boot == boot)
                {
                    known.Stored = Math.Max(known.Stored, generation);
                }
            }
        });
    }

    private static byte[] KeyOf(DirectoryId directory) => [.. Prefix, .. directory.Value.ToByteArray(bigEndian: true)];

    private static byte[] ValueOf(KnownDirectory known)
    {
        var value = new byte[ValueBytes];
        value[0] = Version;
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(1), known.Node.Value);
        known.Boot.Value.TryWriteBytes(value.AsSpan(5), bigEndian: true, out _);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(21), known.Generation);
        value[29] = known.IsReplaced ? (byte)1 : (byte)0;
        return value;
    }

    private static KnownDirectory? Read(byte[] value) => value.Length != ValueBytes || value[0] != Version ? null : new KnownDirectory
    {
        Node = new NodeId(BinaryPrimitives.ReadInt32BigEndian(value.AsSpan(1))),
        Boot = new BootId(new Guid(value.AsSpan(5, 16), bigEndian: true)),
        Generation = BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(21)),
        IsReplaced = value[29] != 0,
        Stored = BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(21)),
    };

    private sealed class KnownDirectory
    {
        public NodeId Node { get; set; }

        public BootId Boot { get; set; }

        public long Generation { get; set; }

        public bool IsReplaced { get; set; }

        /// <summary>The generation of this run that is durable here.</summary>
        public long Stored { get; set; }
    }
}
