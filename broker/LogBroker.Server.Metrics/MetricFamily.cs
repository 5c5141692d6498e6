using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using LogBroker.Storage;

namespace LogBroker.Server.Metrics;

/// <summary>The Prometheus metric type.</summary>
internal enum MetricType
{
    /// <summary>Only rises.</summary>
    Counter,

    /// <summary>Rises and falls.</summary>
    Gauge,

    /// <summary>Counts observations in buckets.</summary>
    Histogram,
}

/// <summary>
/// All series of one instrument. Recording is thread-safe and does not allocate once a combination of tag values was seen;
/// combinations beyond <see cref="SeriesMax"/> are counted together under the label <c>overflow="true"</c>. Obsolete series are removed
/// at each scrape, and whenever the series have doubled, because a node may never be scraped.
/// </summary>
internal sealed class MetricFamily(Instrument instrument, MetricType type, bool isObservable, Func<MetricSeries, bool> isObsolete)
{
    /// <summary>Combinations of tag values that one instrument may have.</summary>
    public const int SeriesMax = 50_000;

    private const int CleanUpMin = 100;

    private static readonly KeyValuePair<string, object?>[] OverflowTags = [new("overflow", "true")];

    private readonly DateTimeOffset _createdAt = TimeProvider.System.GetUtcNow();
    private readonly ConcurrentDictionary<TagValues, MetricSeries> _series = [];
    private int _count; // the dictionary's own Count takes all of its locks
    private volatile int _cleansUpAt = CleanUpMin;

    public string Name { get; } = instrument.Name.Replace('.', '_');

    public Instrument Instrument => instrument;

    public MetricType Type => type;

    /// <summary>The current series. A later scrape does not change those of an observable instrument, because it replaces them.</summary>
    public MetricSeries[] Series => [.. _series.Values];

    /// <summary>Creates the unlabeled series at 0, so that the first event shows as an increase. For instruments without tags.</summary>
    public void StartAtZero() => Add(default, []);

    public void Record(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var key = new TagValues(
            tags.Length > 0 ? tags[0].Value : null, tags.Length > 1 ? tags[1].Value : null, tags.Length > 2 ? tags[2].Value : null);
        if (!_series.TryGetValue(key, out var series))
        {
            series = Add(key, tags);
        }

        if (isObservable)
        {
            series.Set(value);
        }
        else if (type is MetricType.Histogram)
        {
            series.Observe(value);
        }
        else if (instrument is Gauge<long> or Gauge<double> or Gauge<int>)
        {
            series.Set(value);
        }
        else
        {
            series.Add(value);
        }
    }

    /// <summary>Removes the obsolete series. An observable instrument loses all, and then reports those that it still has.</summary>
    public void BeginScrape()
    {
        if (isObservable)
        {
            _series.Clear();
            Volatile.Write(ref _count, 0);
        }
        else
        {
            RemoveObsolete();
        }
    }

    /// <summary>Writes HELP, TYPE and every series in the text format of Prometheus.</summary>
    public void WriteTo(StringBuilder text, Func<MetricSeries, bool> isShown)
    {
        if (_series.IsEmpty)
        {
            return;
        }

        text.Append("# HELP ").Append(Name).Append(' ').Append(EscapeHelp(instrument.Description ?? "")).Append('\n')
            .Append("# TYPE ").Append(Name).Append(' ').Append(type.ToString().ToLowerInvariant()).Append('\n');
        foreach (var series in _series.Values.Where(isShown).OrderBy(s => s.Labels, StringComparer.Ordinal))
        {
            if (type is MetricType.Histogram)
            {
                series.WriteHistogram(text, Name);
            }
            else
            {
                PrometheusText.Line(text, Name, series.Labels, series.Value);
            }
        }
    }

    private MetricSeries Add(TagValues key, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        if (!isObservable && Volatile.Read(ref _count) >= _cleansUpAt)
        {
            RemoveObsolete();
        }

        if (Volatile.Read(ref _count) >= SeriesMax)
        {
            key = TagValues.Overflow;
            tags = OverflowTags;
        }

        var series = new MetricSeries([.. tags], Bounds())
        {
            StartedAt = isObservable ? _createdAt : TimeProvider.System.GetUtcNow(),
            Topic = Find(tags, "topic"),
            Group = Find(tags, "group"),
            Queue = Find(tags, "queue"),
        };
        MetricSeries kept = _series.GetOrAdd(key, series);
        if (kept == series)
        {
            Interlocked.Increment(ref _count);
        }

        return kept;
    }

    private void RemoveObsolete()
    {
        foreach (var series in _series.Where(series => isObsolete(series.Value)))
        {
            if (_series.TryRemove(series))
            {
                Interlocked.Decrement(ref _count);
            }
        }

        _cleansUpAt = Math.Max(CleanUpMin, 2 * Volatile.Read(ref _count));
    }

    private static string? Find(ReadOnlySpan<KeyValuePair<string, object?>> tags, string name)
    {
        foreach ((string key, object? value) in tags)
        {
            if (key == name)
            {
                return value as string;
            }
        }

        return null;
    }

    private double[] Bounds() => type is not MetricType.Histogram ? []
        : [.. (instrument as Histogram<double>)?.Advice?.HistogramBucketBoundaries ?? SecondsBuckets.Latency.HistogramBucketBoundaries!];

    private static string EscapeHelp(string help) =>
        help.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal);

    private readonly record struct TagValues(object? First, object? Second, object? Third)
    {
        public static TagValues Overflow { get; } = new(typeof(TagValues), null, null);
    }
}

/// <summary>One series: a number, or the buckets of a histogram. Thread-safe.</summary>
public sealed class MetricSeries(KeyValuePair<string, object?>[] tags, double[] bounds)
{
    private readonly long[] _buckets = new long[bounds.Length + 1];
    private double _value;

    /// <summary>Rendered labels without braces, or "".</summary>
    internal string Labels => field ??= PrometheusText.Labels(tags);

    internal ReadOnlySpan<KeyValuePair<string, object?>> Tags => tags;

    /// <summary>The upper bounds of a histogram's buckets, without that of the last.</summary>
    internal ReadOnlySpan<double> Bounds => bounds;

    /// <summary>When it began to count.</summary>
    internal DateTimeOffset StartedAt { get; init; }

    /// <summary>The topic that it is about, or null.</summary>
    public string? Topic { get; init; }

    /// <summary>The group that it is about, or null.</summary>
    public string? Group { get; init; }

    /// <summary>The queue that it is about, or null.</summary>
    public string? Queue { get; init; }

    /// <summary>The number, or the sum of a histogram.</summary>
    internal double Value => Volatile.Read(ref _value);

    /// <summary>Replaces the number.</summary>
    internal void Set(double value) => Volatile.Write(ref _value, value);

    /// <summary>Adds to the number.</summary>
    internal void Add(double value)
    {
        double seen = Volatile.Read(ref _value);
        while (true)
        {
            double before = Interlocked.CompareExchange(ref _value, seen + value, seen);
            if (before.Equals(seen))
            {
                return;
            }

            seen = before;
        }
    }

    /// <summary>Counts a measurement in its bucket.</summary>
    internal void Observe(double value)
    {
        int bucket = 0;
        while (bucket < bounds.Length && value > bounds[bucket])
        {
            bucket++;
        }

        Interlocked.Increment(ref _buckets[bucket]);
        Add(value);
    }

    /// <summary>The measurements in one bucket alone.</summary>
    internal long CountIn(int bucket) => Volatile.Read(ref _buckets[bucket]);

    /// <summary>Writes cumulative buckets, sum and count.</summary>
    internal void WriteHistogram(StringBuilder text, string name)
    {
        string labels = Labels;
        string prefix = labels.Length == 0 ? "" : labels + ",";
        long count = 0;
        for (int i = 0; i < _buckets.Length; i++)
        {
            count += CountIn(i);
            string bound = i < bounds.Length ? bounds[i].ToString(CultureInfo.InvariantCulture) : "+Inf";
            PrometheusText.Line(text, name + "_bucket", $"{prefix}le=\"{bound}\"", count);
        }

        PrometheusText.Line(text, name + "_sum", labels, Value);
        PrometheusText.Line(text, name + "_count", labels, count);
    }
}
