using System.Buffers;
using System.Text;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// One request to set another history aside: its objects move to the prefix of a new cluster id, from which they can be restored. All are
/// copied before any is deleted, so the request can be repeated after a failure. Throws the store's failures. Rule A22 in
/// docs/internals/archive.md.
/// </summary>
public sealed class HistoryMove(ArchiveNode node, ChainReader reader, ArchiveKeys kept, CancellationToken cancellation)
{
    /// <summary>A request begins no further object after this time, and reports how many are left.</summary>
    private const int RequestMs = 10_000;

    /// <summary>Begins the object with the store's id, in a cluster that was set aside.</summary>
    private const string Notice = "Objects that were set aside from LogBroker cluster ";

    private readonly long _endMs = node.NowMs + RequestMs;

    private ArchiveKeys Own => node.Store.Keys;

    /// <summary>True if a cluster in the store is a history that was set aside.</summary>
    public static async Task<bool> IsSetAside(ClusterStore store, ArchiveKeys keys)
    {
        foreach (StoredObject stored in await store.List(keys.StoreIds))
        {
            var content = new byte[Notice.Length];
            if (stored.Bytes > content.Length && await store.Read(stored.Key, 0, content) > 0 && Encoding.UTF8.GetString(content) == Notice)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Creates the new cluster in the store, with the newest backup of the metadata, which describes the other history.</summary>
    public async Task<Result<SetAsideHistoryResponse>> CopyMetadata()
    {
        bool exists = (await node.Store.List(kept.StoreIds)).Count > 0;
        if (exists && !await IsSetAside(node.Store, kept))
        {
            return NotSetAside();
        }

        (Backup? backup, _) = await Backup.FindNewest(node.Store, Own, MetadataPartition.PartitionId, "the metadata");
        if (backup is null && node.Settings.StoresBackups)
        {
            return new BrokerError(ErrorCode.OffsetNotAvailable, "the store has no complete backup of the metadata yet");
        }

        Guid storeId = await node.Store.Connect();
        byte[] notice = Encoding.UTF8.GetBytes($"{Notice}{Own.Cluster} by logbroker archive resolve.\n");
        await node.Store.Put($"{kept.StoreIds}{storeId:N}", notice);
        if (await StoredDefaults.Read(node.Store, Own) is { } defaults)
        {
            await StoredDefaults.Write(node.Store, kept, defaults);
        }

        return new SetAsideHistoryResponse { ObjectsLeft = await Copy(backup?.Objects ?? []), HasMetadata = backup is not null };
    }

    /// <summary>Moves the objects that a leader's log contradicts.</summary>
    public async Task<Result<SetAsideHistoryResponse>> Move(LeaderWork work)
    {
        if (!await IsSetAside(node.Store, kept))
        {
            return NotSetAside();
        }

        if (await work.FindOtherHistory() is not { } other)
        {
            work.Wake();
            return new SetAsideHistoryResponse();
        }

        // The metadata of the other history may have topics and partitions that this cluster's lacks.
        StoredObject[] objects = work.Replica.Context.IsMetadata
            ? [.. (await UnknownObjects.Find(node)).Where(stored => UnknownObjects.HasValidName(stored.Key)), .. other.Objects]
            : [.. other.Objects];
        if (other.Start is var (prefix, start) && (await node.Store.List(KeptKey(prefix))).Count == 0)
        {
            await node.Store.Put(ArchiveKeys.Start(KeptKey(prefix), start), ReadOnlyMemory<byte>.Empty);
        }

        int left = await Copy(objects);
        if (left > 0)
        {
            return new SetAsideHistoryResponse { ObjectsLeft = left };
        }

        if (other.Shared is var (shared, localStart))
        {
            await KeepBeginning(shared, localStart);
        }

        foreach (StoredObject stored in objects)
        {
            await node.Store.Delete(stored.Key);
        }

        ArchiveLog.HistorySetAside(node.Self.Log, objects.Length, work.Replica.Name.ToString(), kept.Root);
        work.Wake();
        return new SetAsideHistoryResponse { Objects = objects.Length, Bytes = objects.Sum(stored => stored.Bytes) };
    }

    private BrokerError NotSetAside() => new(
        ErrorCode.InvalidArgument,
        $"kept_cluster_id {kept.Cluster} names no history that is being set aside; begin with copies_metadata and a new random id");

    private string KeptKey(string key) => kept.Root + key[Own.Root.Length..];

    /// <summary>Copies the objects that an earlier request has not, and returns how many are left.</summary>
    private async Task<int> Copy(IReadOnlyList<StoredObject> objects)
    {
        HashSet<StoredObject> copied = [];
        foreach (string topic in objects.Select(stored => KeptKey(stored.Key).Split('/')[1]).Distinct())
        {
            copied.UnionWith(await node.Store.List($"{kept.Root}{topic}/"));
        }

        Queue<StoredObject> missing = new(objects.Where(stored => !copied.Contains(stored with { Key = KeptKey(stored.Key) })));
        while (missing.TryDequeue(out StoredObject stored))
        {
            cancellation.ThrowIfCancellationRequested();
            await Copy(stored);
            if (node.NowMs >= _endMs)
            {
                break;
            }
        }

        return missing.Count;
    }

    private async Task Copy(StoredObject stored)
    {
        int length = checked((int)stored.Bytes);
        long budget = Math.Min(length, node.Settings.UploadBytesMax);
        await node.Uploads.Take(budget);
        byte[] content = ArrayPool<byte>.Shared.Rent(length);
        try
        {
            if (length > 0 && await node.Store.Read(stored.Key, 0, content.AsMemory(0, length)) != length)
            {
                throw new ArchiveException($"{stored.Key} is shorter than its listing says, and was not copied");
            }

            await node.Store.Put(KeptKey(stored.Key), content.AsMemory(0, length));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(content);
            node.Uploads.Return(budget);
        }
    }

    /// <summary>Stores the batches that an object has before the local start as an object of their own.</summary>
    private async Task KeepBeginning(ArchiveObject shared, Offset localStart)
    {
        ObjectChain chain = ObjectChain.Empty.With(shared);
        using var builder = new ObjectBuilder(shared.Partition, (int)shared.Bytes, node.Settings.BlockBytes);
        for (Offset at = shared.Name.First; at < localStart; at = builder.Next)
        {
            using LogSlice slice = await reader.Read(chain, at, localStart, node.Settings.DownloadBytesMax, skipsAborted: false);
            Invariant.Require(builder.TryAdd(slice));
        }

        ObjectName name = builder.Finish((await reader.LayoutOf(shared)).Aborted, [], shared.Name.AppendedMs);
        await node.Store.Put(shared.Key[..(shared.Key.LastIndexOf('/') + 1)] + name, builder.Bytes);
    }
}
