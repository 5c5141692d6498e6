using System.Collections;
using LogBroker.Protocol;

namespace LogBroker.Views;

/// <summary>The words that a block must have to hold a match: hashes, joined by "and" and "or" (I5). Immutable.</summary>
public sealed class WordFilter
{
    private readonly uint _hash;
    private readonly bool _needsAll;
    private readonly WordFilter[] _parts;
    private readonly SchemaParts _undecoded;

    private WordFilter(uint hash, bool needsAll, WordFilter[] parts, SchemaParts undecoded = SchemaParts.None)
    {
        _undecoded = undecoded;
        _hash = hash;
        _needsAll = needsAll;
        _parts = parts;
    }

    /// <summary>The hashes of all its words.</summary>
    internal IEnumerable<uint> Hashes =>
        _parts.Length == 0 && _undecoded == SchemaParts.None ? [_hash] : _parts.SelectMany(static part => part.Hashes);

    /// <summary>Requires one word.</summary>
    public static WordFilter Of(uint hash) => new(hash, needsAll: true, []);

    /// <summary>Requires a key or a value whose fields cannot be decoded (I15).</summary>
    public static WordFilter Undecoded(SchemaParts part) => new(0, needsAll: true, [], part);

    /// <summary>Requires all parts. Null stands for a filter that rules nothing out.</summary>
    public static WordFilter? All(IEnumerable<WordFilter?> parts) =>
        parts.OfType<WordFilter>().ToArray() is [_, ..] some ? new WordFilter(0, needsAll: true, some) : null;

    /// <summary>Requires any part. Null stands for a filter that rules nothing out.</summary>
    public static WordFilter? Any(IReadOnlyCollection<WordFilter?> parts) =>
        parts.Count == 0 || parts.Contains(null) ? null : new WordFilter(0, needsAll: false, [.. parts.OfType<WordFilter>()]);

    internal BitArray Apply(IndexFile file) => Apply(file.BlocksOf, file.BlocksWithUndecoded);

    /// <summary>Returns the blocks that pass, given those of each word. Looks up no more words once no block is left.</summary>
    internal BitArray Apply(Func<uint, BitArray> blocksOf, Func<SchemaParts, BitArray> blocksWithUndecoded)
    {
        if (_undecoded != SchemaParts.None)
        {
            return blocksWithUndecoded(_undecoded);
        }

        if (_parts.Length == 0)
        {
            return blocksOf(_hash);
        }

        BitArray blocks = _parts[0].Apply(blocksOf, blocksWithUndecoded);
        for (int i = 1; i < _parts.Length && (_needsAll ? blocks.HasAnySet() : !blocks.HasAllSet()); i++)
        {
            BitArray part = _parts[i].Apply(blocksOf, blocksWithUndecoded);
            blocks = _needsAll ? blocks.And(part) : blocks.Or(part);
        }

        return blocks;
    }
}
