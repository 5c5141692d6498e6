using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Describes the state of a mirror topic for people.</summary>
internal static class MirrorText
{
    /// <summary>A running mirror reports every few seconds.</summary>
    private static readonly TimeSpan ReportAgeMax = TimeSpan.FromMinutes(1);

    /// <summary>True if no mirror seems to copy the topic.</summary>
    public static bool IsStale(MirrorStatus mirror) => mirror.LastReport is null || mirror.ReportAge > ReportAgeMax;

    /// <summary>The last reported lag, with the age of the report.</summary>
    public static string Lag(MirrorStatus mirror)
    {
        string time = mirror.LastReport is { LagRecords: > 0, LagTime: { } behind } ? $" ({HumanSize.Duration(behind)})" : "";
        string lag = mirror.LastReport is { } report
            ? $"{HumanSize.Counted(report.LagRecords, "record")}{time}, reported {HumanSize.Duration(mirror.ReportAge)} ago"
            : "not reported";
        return IsStale(mirror) ? $"{lag}; check that logbroker mirror run is running" : lag;
    }
}
