using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>The console's <c>queue redrive</c>.</summary>
internal static class RedriveApi
{
    public static async Task<object> PlanAsync(ApiCall call) => await RedrivePlan.CreateAsync(
        call.Client, call.Required("queue"), new RedriveOptions(), long.MaxValue, PlanLookups.TimeMax, call.Cancellation);

    /// <summary>Redrives one dead letter, named by its place in the dead-letter topic, or as many as the plan has counted.</summary>
    public static async Task<object> RedriveAsync(ApiCall call)
    {
        Redrive request = await call.Exchange.ReadAsync<Redrive>();
        var options = new RedriveOptions
        {
            Copy = request.Copy,
            Filter = request.Only is { } only
                ? dead => new Place(dead.Record.Topic, dead.Record.Partition, dead.Record.Offset) == only
                : null,
        };
        return await call.Client.Queues.RedriveAsync(
            call.Required("queue"), request.Count is { } count ? RedrivePlan.Limit(options, count) : options, call.Cancellation);
    }

    private sealed record Redrive(Place? Only, bool Copy, long? Count = null);

    private sealed record Place(string Topic, int Partition, long Offset);
}
