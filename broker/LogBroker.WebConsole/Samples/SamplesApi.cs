using System.Text.Json;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.WebConsole;

/// <summary>The data of charts, sparklines and lag trends.</summary>
internal static class SamplesApi
{
    private const int Points = 60;
    private const int NamesMax = 1_000;
    private const int RequestBytesMax = 1024 * 1024;

    /// <summary>Returns the points of each name and measure, summed over the nodes. Without names it returns one total.</summary>
    public static async Task<object> HistoryAsync(ApiCall call)
    {
        History wanted = await call.Exchange.ReadAsync<History>(RequestBytesMax);
        if (wanted.Names.Length > NamesMax || wanted.Names.Any(name => name is null))
        {
            throw new ArgumentException($"names has {wanted.Names.Length} entries; it may have at most {NamesMax}, and each must be text");
        }

        var request = new GetSampleHistoryRequest
        {
            Kind = Parse<SampleKind>("kind", wanted.Kind),
            Measures = { wanted.Measures.Select(measure => Parse<SampleMeasure>("a measure", measure)) },
            Names = { wanted.Names },
            Coarse = wanted.IsCoarse,
            Topic = wanted.Topic,
        };
        var nodes = await EveryNode.QueryAsync(call, ClusterMethods.GetSampleHistory, request, wanted.Node);
        GetSampleHistoryResponse[] sampled = [.. nodes.Responses.Select(node => node.Response).Where(response => response.EndMs > 0)];
        long stepMs = nodes.Responses.Select(node => node.Response.StepMs).DefaultIfEmpty(1_000).First();

        // A node may take its sample a moment after another. The total of that point would dip, so it is left for the next request.
        long newestMs = sampled.Select(response => response.EndMs).DefaultIfEmpty(call.Time.GetUtcNow().ToUnixTimeMilliseconds()).Max();
        long endMs = sampled.Select(response => response.EndMs).Where(end => end >= newestMs - (2 * stepMs)).DefaultIfEmpty(newestMs).Min();
        int measures = request.Measures.Count;
        return new
        {
            EndMs = endMs,
            StepMs = stepMs,
            Series = Enumerable.Range(0, Math.Max(1, wanted.Names.Length)).Select(name => request.Measures.Index().ToDictionary(
                measure => JsonNamingPolicy.CamelCase.ConvertName(measure.Item.ToString()),
                measure => Merge(sampled, (name * measures) + measure.Index, measure.Item, endMs, stepMs))),
            nodes.Gaps,
        };
    }

    /// <summary>Returns the lag of a group or queue, in all and in each of its topics.</summary>
    public static async Task<object> LagAsync(ApiCall call)
    {
        SampleKind kind = call.Required("kind") == "queue" ? SampleKind.Queue : SampleKind.Group;
        (ICollection<TopicLag> topics, _) = await LatestSamples.LagsAsync(call, kind, call.Required("name"));
        return new { Total = topics.Total(), Topics = topics.OrderBy(topic => topic.Topic, StringComparer.Ordinal) };
    }

    private static T Parse<T>(string field, string? text)
        where T : struct, Enum => Enum.TryParse(text, ignoreCase: true, out T value)
            ? value
            : throw new ArgumentException(
                $"{field} is {ShownValue.Of(text ?? "")}; use one of {string.Join(", ", Enum.GetNames<T>()[1..])}");

    /// <summary>Matches points by their time, because a node may be a sample ahead or have another interval.</summary>
    private static float?[] Merge(GetSampleHistoryResponse[] nodes, int series, SampleMeasure measure, long endMs, long stepMs)
    {
        var points = new float?[Points];
        foreach (GetSampleHistoryResponse node in nodes)
        {
            IList<float> values = node.Series[series].Values;
            for (int i = 0; i < Points; i++)
            {
                long atMs = endMs - ((Points - 1 - i) * stepMs);
                long index = values.Count - 1 - ((node.EndMs / node.StepMs) - (atMs / node.StepMs));
                float value = index >= 0 && index < values.Count ? values[(int)index] : float.NaN;
                if (float.IsFinite(value))
                {
                    float sum = points[i] ?? 0;
                    points[i] = measure == SampleMeasure.ProduceSecondsMax ? Math.Max(sum, value) : sum + value;
                }
            }
        }

        return points;
    }

    private sealed record History(
        string Kind, string[] Measures, string[] Names, bool IsCoarse = false, string Topic = "", int? Node = null);
}
