using System.Globalization;

namespace LogBroker.Bench.Systems.LogBroker;

/// <summary>The broker's metrics in Prometheus text.</summary>
internal static class MetricsText
{
    /// <summary>Completed compactions.</summary>
    public const string Compactions = "logbroker_cleaner_runs_total";

    /// <summary>Bytes of log that they left.</summary>
    public const string CompactionBytesWritten = "logbroker_cleaner_written_bytes_total";

    /// <summary>Fdatasync calls on data files: the count of the histogram of their durations.</summary>
    private const string SyncsSeries = "logbroker_fsync_duration_seconds_count";

    /// <summary>Fdatasync calls on data files so far; null when the text has no such series. The state store's own are not in it.</summary>
    public static long? Syncs(string text) => (long?)Read(text, SyncsSeries);

    /// <summary>The value of the first series of this name; null when the text has none.</summary>
    public static double? Read(string text, string series)
    {
        foreach (string line in text.Split('\n'))
        {
            if (line.StartsWith(series, StringComparison.Ordinal)
                && double.TryParse(line[(line.LastIndexOf(' ') + 1)..], NumberStyles.Float, CultureInfo.InvariantCulture, out double value))
            {
                return value;
            }
        }

        return null;
    }
}
