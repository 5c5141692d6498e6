using System.Text;

namespace LogBroker.Server;

/// <summary>/metrics with few series, and /metrics/detail with those of every partition.</summary>
internal sealed class MetricsPages(MetricsCollector collector)
{
    /// <summary>What dashboards and alerts scrape.</summary>
    public HttpPage Overview(Caller caller) => Page(caller, withPartitions: false);

    /// <summary>The same and every partition.</summary>
    public HttpPage Detail(Caller caller) => Page(caller, withPartitions: true);

    private HttpPage Page(Caller caller, bool withPartitions)
    {
        var text = new StringBuilder();
        collector.WriteTo(text, withPartitions, series =>
            (series.Topic is null || caller.SeesTopic(series.Topic)) && (series.Group is null || caller.SeesGroup(series.Group)));
        return new HttpPage(200, PrometheusText.ContentType, text.ToString());
    }
}
