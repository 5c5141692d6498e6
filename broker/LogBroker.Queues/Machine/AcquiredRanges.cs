using System.Runtime.InteropServices;

namespace LogBroker.Queues;

/// <summary>Collects acquired offsets in ascending order, and merges neighbours that have the same attempt.</summary>
internal sealed class AcquiredRanges
{
    private readonly List<AcquiredRange> _ranges = [];

    public int Records { get; private set; }

    public long First => _ranges[0].First;

    public long Last => _ranges[^1].Last;

    public ReadOnlySpan<AcquiredRange> Span => CollectionsMarshal.AsSpan(_ranges);

    public IEnumerable<long> Offsets
    {
        get
        {
            foreach (AcquiredRange range in _ranges)
            {
                for (long offset = range.First; offset <= range.Last; offset++)
                {
                    yield return offset;
                }
            }
        }
    }

    public void Add(long first, long last, int attempt)
    {
        Records += (int)(last - first + 1);
        if (_ranges is [.., var before] && before.Last + 1 == first && before.Attempt == attempt)
        {
            _ranges[^1] = before with { Last = last };
        }
        else
        {
            _ranges.Add(new AcquiredRange(first, last, attempt));
        }
    }

    /// <summary>The ranges that end at or after an offset.</summary>
    public ReadOnlySpan<AcquiredRange> From(long offset)
    {
        int low = 0;
        int high = _ranges.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = _ranges[middle].Last < offset ? (middle + 1, high) : (low, middle);
        }

        return Span[low..];
    }

    /// <summary>Counts the offsets in [from, next), and adds them to another collection if one is given.</summary>
    public int Overlap(long from, long next, AcquiredRanges? addTo = null)
    {
        int count = 0;
        foreach (AcquiredRange range in From(from))
        {
            if (range.First >= next)
            {
                break;
            }

            long first = Math.Max(range.First, from);
            long last = Math.Min(range.Last, next - 1);
            addTo?.Add(first, last, range.Attempt);
            count += (int)(last - first + 1);
        }

        return count;
    }
}
