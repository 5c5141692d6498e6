using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>Checks the objects of a partition against their names and checksums, without the caches. Throws the store's failures.</summary>
internal sealed class ChainVerifier(ArchiveNode node, bool readsRecords, CancellationToken cancellation)
{
    private const int FaultsMax = 1_000;
    private const int ParallelObjects = 8;

    /// <param name="list">Lists the objects.</param>
    /// <param name="needed">The offset up to which they must reach, even if the last ones are gone.</param>
    public async Task<VerifyArchiveResponse> Verify(Func<Task<ObjectChain>> list, Offset needed)
    {
        ObjectChain chain = await list();
        ArchiveObject[] objects = [.. chain.Ranges.Select(range => range.Object).Where(stored => !stored.IsGap)];
        List<ArchiveDamageException> faults = [];
        foreach (ArchiveObject[] some in objects.Chunk(ParallelObjects))
        {
            cancellation.ThrowIfCancellationRequested();
            faults.AddRange((await Waiting.All([.. some.Select(Check)])).OfType<ArchiveDamageException>());
        }

        // An object may have been replaced or deleted meanwhile; one that is really lost shows as a hole now.
        ObjectChain after = await list();
        faults.RemoveAll(fault => after.Find(Offset.Max(fault.From, after.Start))?.Object.Key != fault.Key);
        faults.AddRange(after.Holes(Offset.Max(needed, after.End)).Select(hole => ArchiveDamageException.Hole(hole.From, hole.Until)));
        return new VerifyArchiveResponse
        {
            Objects = objects.Length,
            Bytes = objects.Sum(stored => stored.Bytes),
            Faults =
            {
                faults.OrderBy(fault => fault.From).Take(FaultsMax).Select(fault => new ArchiveFault
                {
                    FromOffset = fault.From.Value,
                    UntilOffset = fault.Until.Value,
                    Key = fault.Key,
                    Problem = fault.Problem,
                }),
            },
        };
    }

    /// <summary>Returns an object's first damage, or null.</summary>
    private async Task<ArchiveDamageException?> Check(ArchiveObject stored)
    {
        try
        {
            ObjectLayout layout = await LayoutCache.Download(node.Store, stored);
            for (int block = 0; readsRecords && block < layout.Blocks && !cancellation.IsCancellationRequested;)
            {
                block = await CheckRun(layout, block);
            }

            return null;
        }
        catch (ArchiveDamageException damage)
        {
            return damage;
        }
        catch (ObjectNotFoundException)
        {
            return ArchiveDamageException.In(stored, "nothing can be read, although the store lists it");
        }
    }

    /// <summary>Checks one download's worth of blocks, and returns the next block.</summary>
    private async Task<int> CheckRun(ObjectLayout layout, int first)
    {
        int end = layout.EndOfRun(first, node.Settings.DownloadBytesMax, StableLog.Unlimited);
        int length = (int)(layout.PositionOf(end) - layout.PositionOf(first));
        byte[] bytes = ArrayPool<byte>.Shared.Rent(length);
        try
        {
            length = await node.Store.Read(layout.Object.Key, layout.PositionOf(first), bytes.AsMemory(0, length));
            int damaged = layout.FirstDamaged(first, end, bytes.AsSpan(0, length));
            return damaged == end ? end : throw layout.DamageOf(damaged);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(bytes);
        }
    }
}
