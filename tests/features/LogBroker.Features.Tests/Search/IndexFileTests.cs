using System.Collections;
using LogBroker.Protocol;
using LogBroker.Storage;
using LogBroker.Views;

namespace LogBroker.Features.Tests;

/// <summary>The format of index files, and the choice of what to index. Rules: docs/internals/search.md.</summary>
public sealed class IndexFileTests : IDisposable
{
    private static readonly IndexHeader Header = new(new(new(Guid.NewGuid()), 3), new(10), new(999), new(4), 0xC0FFEE, 1, 5_000, true);

    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData(1, 0, 0)]
    [InlineData(1, 1, 0)]
    [InlineData(4_096, 3, 40)]
    [InlineData(300, 200, 5)]
    public void Every_word_leads_to_its_blocks_and_seldom_to_others(int blocks, int rareWordsPerBlock, int commonWords)
    {
        ILookup<uint, int> words = Write(blocks, rareWordsPerBlock, commonWords);
        using IDiskFile opened = HostSystem.Disk.Open(_path, DiskAccess.ReadOnly);
        var file = new IndexFile(opened);
        Assert.Equal((Header, blocks), (file.Header, file.Blocks.Length));
        foreach (IGrouping<uint, int> word in words.Where((_, i) => i < 100 || i % 20 == 0))
        {
            BitArray found = file.BlocksOf(word.Key);
            Assert.All(word, block => Assert.True(found[block]));
        }

        var random = new Random(2);
        Assert.InRange(Enumerable.Range(0, 2_000).Count(_ => file.BlocksOf((uint)random.NextInt64()).HasAnySet()), 0, 2_000 / 32);
    }

    [Fact]
    public void I10_A_flipped_byte_or_a_torn_end_is_noticed_wherever_it_is()
    {
        ILookup<uint, int> words = Write(blocks: 20, rareWordsPerBlock: 130, commonWords: 2);
        uint[] probes = [.. words.Select(word => word.Key).Order().Chunk(200).Select(c => c[^1])];
        byte[] intact = File.ReadAllBytes(_path);
        Assert.InRange(intact.Length, PageCoding.PageBytes + 500, 2 * PageCoding.PageBytes);
        using IDiskFile opened = HostSystem.Disk.Open(_path, DiskAccess.ReadWrite);
        void AssertNoticed() => Assert.Throws<InvalidDataException>(() => Array.ConvertAll(probes, new IndexFile(opened).BlocksOf));
        for (int at = 0; at < intact.Length; at++)
        {
            opened.Write(at, [(byte)(intact[at] ^ (1 << (at % 8)))]);
            AssertNoticed();
            opened.Write(at, [intact[at]]);
        }

        for (int length = intact.Length - 1; length >= 0; length -= 1 + (length / 50))
        {
            opened.SetLength(length);
            AssertNoticed();
        }
    }

    [Fact]
    public void I11_A_block_with_too_many_words_or_schemas_is_always_scanned()
    {
        var builder = new IndexBuilder();
        for (int id = 1; id <= 1_025; id++)
        {
            builder.DependOn(new SchemaId(id), Guid.Empty);
        }

        builder.EndBlock(new Offset(1), 1);
        builder.DependOn(new SchemaId(1), Guid.Empty);
        builder.EndBlock(new Offset(2), 1);
        for (uint hash = 0; hash < 5_000_000; hash++)
        {
            builder.Add(hash);
        }

        builder.EndBlock(new Offset(3), 1);
        Assert.Equal([BlockFlags.Incomplete, BlockFlags.None, BlockFlags.Incomplete], builder.Blocks.Select(block => block.Flags));
        Assert.Equal((true, 4 * 1024 * 1024), (builder.IsFull, builder.Entries.Length));
    }

    [Theory]
    [InlineData("30 30 30", null)]
    [InlineData("30 30 30 30", "0-3")]
    [InlineData("100! 5 5 100!", "1-3")]
    [InlineData("5 100! 90 20 5", null)]
    [InlineData("60! 60! 5", null)]
    public void I8_Small_files_are_merged_once(string sizes, string? expected)
    {
        IEnumerable<IndexHeader> files = sizes.Split(' ').Select(
            (size, i) =>
                Header with { From = new(i), Until = new(i + 1), LogBytes = int.Parse(size.TrimEnd('!')), IsFinal = size[^1] == '!' });
        Assert.Equal(expected, IndexPlanner.FindMerge(files, new IndexSizes(100)) is { } merge ? $"{merge.From}-{merge.Until}" : null);
    }

    private ILookup<uint, int> Write(int blocks, int rareWordsPerBlock, int commonWords)
    {
        var random = new Random(1);
        uint[] Hashes(int count) => [.. Enumerable.Range(0, count).Select(_ => (uint)random.NextInt64())];
        uint[] common = commonWords == 0 ? [] : [0, uint.MaxValue, .. Hashes(commonWords)];
        var builder = new IndexBuilder();
        var entries = new List<(uint Hash, int Block)>();
        for (int block = 0; block < blocks; block++)
        {
            foreach (uint hash in common.Where(_ => random.Next(4) > 0).Concat(Hashes(rareWordsPerBlock)))
            {
                builder.Add(hash);
                entries.Add((hash, block));
            }

            builder.EndBlock(new Offset(11 + block), 100);
        }

        File.WriteAllBytes(_path, [.. IndexFile.Encode(Header, builder).SelectMany(part => part.ToArray())]);
        return entries.ToLookup(entry => entry.Hash, entry => entry.Block);
    }
}
