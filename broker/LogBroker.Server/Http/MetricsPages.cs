using System.Text;
using LogBroker.Server.Metrics;
using LogBroker.Server.Security;

namespace LogBroker.Server.Http;

/// <summary>/metrics with few series, and /metrics/detail with those of every partition.</summary>
internal sealed class MetricsPages(MetricsCollector collector)
{
    /// <summary>Serves /metrics, which dashboards and alerts scrape.</summary>
    public HttpPage Overview(Caller caller) => Page(caller, withPartitions: false);

    /// <summary>Serves /metrics/detail, which adds the series of every partition.</summary>
    public HttpPage Detail(Caller caller) => Page(caller, withPartitions: true);

    private HttpPage Page(Caller caller, bool withPartitions)
    {
        var text = new StringBuilder();
        collector.WriteTo(text, withPartitions, series =>
            (series.Topic is null || caller.MayDescribeTopic(series.Topic))
                && ((series.Group ?? series.Queue) is not { } group || caller.MayDescribeGroup(group))); // to ACLs, a queue is a group
        return new HttpPage(200, PrometheusText.ContentType, text.ToString());
    }
}
