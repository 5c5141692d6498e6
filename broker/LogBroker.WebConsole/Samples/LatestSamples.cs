using System.Runtime.InteropServices;
using LogBroker.Protocol.V1;
using static LogBroker.Protocol.V1.SampleMeasure;

namespace LogBroker.WebConsole;

/// <summary>The lag of a group or queue in one topic.</summary>
internal sealed record TopicLag(string Name, string Topic, Lag Lag);

/// <summary>The records per second of a topic.</summary>
internal readonly record struct RecordRates(double In, double Out);

/// <summary>The current rates and lags, summed over the nodes.</summary>
internal static class LatestSamples
{
    public static async Task<(Dictionary<string, RecordRates> Rates, IEnumerable<string> Gaps)> TopicsAsync(ApiCall call)
    {
        var nodes = await QueryAsync(call, new() { Kind = SampleKind.Topic, Measures = { RecordsIn, RecordsOut } });
        var rates = new Dictionary<string, RecordRates>(StringComparer.Ordinal);
        foreach ((_, ListLatestSamplesResponse table) in nodes.Responses)
        {
            for (int row = 0; row < table.Names.Count; row++)
            {
                ref RecordRates sum = ref CollectionsMarshal.GetValueRefOrAddDefault(rates, table.Names[row], out _);
                sum = new RecordRates(sum.In + (ValueOf(table, 0, row) ?? 0), sum.Out + (ValueOf(table, 1, row) ?? 0));
            }
        }

        return (rates, nodes.Gaps);
    }

    /// <summary>Returns the lags of all groups or queues, or of those with a name or in a topic.</summary>
    public static async Task<(ICollection<TopicLag> Lags, IEnumerable<string> Gaps)> LagsAsync(
        ApiCall call, SampleKind kind, string name = "", string topic = "")
    {
        bool isGroup = kind == SampleKind.Group;
        SampleMeasure[] measures = [SampleMeasure.Lag, LagSeconds, isGroup ? Committed : Accepted, isGroup ? Members : Dead];
        var nodes = await QueryAsync(call, new() { Kind = kind, Name = name, Topic = topic, Measures = { measures } });
        var lags = new Dictionary<(string, string), TopicLag>(nodes.Responses.Sum(node => node.Response.Names.Count));
        foreach ((_, ListLatestSamplesResponse table) in nodes.Responses)
        {
            for (int row = 0; row < table.Names.Count; row++)
            {
                double? rate = isGroup ? ValueOf(table, 2, row) : ValueOf(table, 2, row) + ValueOf(table, 3, row);
                var lag = new Lag(
                    ValueOf(table, 0, row), ValueOf(table, 1, row), Rounded(table.Columns[0].Slopes[row]), rate,
                    IsEmpty: isGroup && ValueOf(table, 3, row) == 0);
                if (isGroup)
                {
                    lag = lag with { HeldBack = row < table.HeldBack.Count ? Rounded(table.HeldBack[row]) : null };
                }
                else
                {
                    lag = lag with { DeadRate = ValueOf(table, 3, row) ?? 0 };
                }

                // Nodes share a queue. Two report the same group only while its coordinator moves.
                ref TopicLag? sum = ref CollectionsMarshal.GetValueRefOrAddDefault(lags, (table.Names[row], table.Topics[row]), out _);
                sum = new TopicLag(table.Names[row], table.Topics[row], sum is null || isGroup ? lag : sum.Lag.Plus(lag));
            }
        }

        return (lags.Values, nodes.Gaps);
    }

    /// <summary>Adds up the lags of one group or queue; null for none.</summary>
    public static Lag? Total(this IEnumerable<TopicLag> topics) =>
        topics.Aggregate((Lag?)null, static (sum, topic) => sum?.Plus(topic.Lag) ?? topic.Lag);

    private static Task<NodeResponses<ListLatestSamplesResponse>> QueryAsync(ApiCall call, ListLatestSamplesRequest request) =>
        EveryNode.QueryAsync(call, ClusterMethods.ListLatestSamples, request);

    private static double? ValueOf(ListLatestSamplesResponse table, int column, int row) => Rounded(table.Columns[column].Values[row]);

    /// <summary>JSON has no NaN, and more digits would only lengthen it.</summary>
    private static double? Rounded(double value) => double.IsFinite(value) ? Math.Round(value, 3) : null;
}
