using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>
/// Streams the matches and the progress of a broker-side search to the browser. It has no time limit: the browser ends it.
/// </summary>
internal static class RecordSearch
{
    private const int MatchesPerPage = 100;

    /// <summary>Builds the query from a call's parameters. Without a query, it matches every record.</summary>
    public static SearchQuery QueryOf(ApiCall call) => new()
    {
        Query = QueryParts.WithKeysAs(call.Text("query") ?? "", TypedKeys.TypeOf(call)),
        IgnoreCase = call.Text("case") is null,
        From = call.PositionOf("from") ?? Position.Start,
        Until = call.PositionOf("until") ?? Position.End,
        Partitions = call.Partitions,
    };

    /// <summary>Finds the newest matches before the cursor's offsets or, with the parameter oldest, the oldest from them on.</summary>
    public static async Task RunAsync(ApiCall call)
    {
        Dictionary<int, long> cursor = (await call.Exchange.ReadAsync<Continuation>(Continuation.BytesMax)).Cursor ?? [];
        SearchQuery query = QueryOf(call);
        (int[] online, PartitionDescription[] offline) = await RecordPage.PartitionsAsync(call);
        query = query with { Partitions = online, Limit = MatchesPerPage };
        query = call.Text("oldest") is null
            ? query with { NewestFirst = true, UntilOffsets = cursor }
            : query with { FromOffsets = cursor };
        IAsyncEnumerable<SearchEvent> events = call.Client.SearchEventsAsync(call.Topic, query, call.Cancellation);
        var rows = new RecordRows(call);
        await call.Exchange.SendAsync(new { Offline = offline.Select(p => new { p.Partition, p.State }), rows.Layout }, call.Cancellation);
        await foreach (SearchEvent found in events)
        {
            RecordRow? row = found.Match is { } record ? await rows.OfAsync(record) : null;
            await call.Exchange.SendAsync(new { Row = row, found.Progress, Resume = found.ResumeOffsets }, call.Cancellation);
        }
    }
}
