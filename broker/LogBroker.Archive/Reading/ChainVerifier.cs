using System.Buffers;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>Checks the objects of a partition against their names and checksums, without the caches. Throws the store's failures.</summary>
public sealed class ChainVerifier(ArchiveNode node, ChainReader reader, bool readsRecords, CancellationToken cancellation)
{
    private const int FaultsMax = 1_000;

    /// <summary>More are kept than are reported, because some turn out to be deletions.</summary>
    private const int SuspectsMax = 10 * FaultsMax;
    private const int ParallelObjects = 8;

    /// <param name="list">Lists the objects.</param>
    /// <param name="needed">The offset up to which they must reach, even if the last ones are gone.</param>
    public async Task<VerifyArchiveResponse> Verify(Func<Task<ObjectChain>> list, Offset needed)
    {
        int count = 0;
        long bytes = 0;
        List<ArchiveDamageException> suspects = [];
        await foreach (ArchiveObject[] some in ObjectsOf(await list()))
        {
            cancellation.ThrowIfCancellationRequested();
            count += some.Length;
            bytes += some.Sum(stored => stored.Bytes);
            ArchiveDamageException?[] found = await Waiting.All([.. some.Select(Check)]);
            suspects.AddRange(found.OfType<ArchiveDamageException>().Take(SuspectsMax - suspects.Count));
        }

        // An object may have been replaced or deleted meanwhile; one that is really lost shows as a hole now.
        ObjectChain after = await list();
        List<ArchiveDamageException> faults = [];
        foreach (ArchiveDamageException fault in suspects)
        {
            if ((await reader.Find(after, Offset.Max(fault.From, after.Start)))?.Object.Key == fault.Key)
            {
                faults.Add(fault);
            }
        }

        faults.AddRange(after.Holes(Offset.Max(needed, after.End)).Select(hole => ArchiveDamageException.Hole(hole.From, hole.Until)));
        return new VerifyArchiveResponse
        {
            Objects = count,
            Bytes = bytes,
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

    /// <summary>Returns the objects that serve offsets, a few at a time.</summary>
    private async IAsyncEnumerable<ArchiveObject[]> ObjectsOf(ObjectChain chain)
    {
        List<ArchiveObject> next = [];
        foreach (ArchiveRange range in chain.Ranges.Where(range => !range.Object.IsGap))
        {
            foreach (ArchiveRange inner in range.Object.IsPage ? (await reader.Open(range)).Ranges : [range])
            {
                next.Add(inner.Object);
                if (next.Count == ParallelObjects)
                {
                    yield return [.. next];
                    next.Clear();
                }
            }
        }

        yield return [.. next];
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
