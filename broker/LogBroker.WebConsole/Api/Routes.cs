using System.Collections.Frozen;

namespace LogBroker.WebConsole;

/// <summary>The handler of an API call.</summary>
/// <param name="Serve">Writes the response.</param>
/// <param name="IsStream">True when it runs until the browser disconnects.</param>
internal sealed record Route(Func<ApiCall, Task> Serve, bool IsStream);

/// <summary>The calls under /console/api/, by method and name. They are internal to the console, and may change in any version.</summary>
internal static class Routes
{
    public static FrozenDictionary<string, Route> All { get; } = new Dictionary<string, Route>
    {
        ["GET cluster"] = Once(ClusterApi.DescribeAsync),
        ["GET settings"] = Once(ClusterApi.SettingsAsync),
        ["GET topics"] = Once(TopicsApi.ListAsync),
        ["GET topic"] = Once(TopicsApi.DescribeAsync),
        ["GET partitions"] = Once(TopicsApi.PartitionsAsync),
        ["POST topic"] = Once(TopicsApi.CreateAsync),
        ["DELETE topic"] = Once(TopicsApi.DeleteAsync),
        ["POST topic-setting"] = Once(TopicsApi.SetAsync),
        ["POST page"] = Once(RecordPage.ReadAsync),
        ["POST tail"] = new(LiveTail.FollowAsync, IsStream: true),
        ["POST search"] = new(RecordSearch.RunAsync, IsStream: true),
        ["GET export"] = new(RecordExport.WriteAsync, IsStream: true),
        ["GET record"] = Once(RecordApi.ReadAsync),
        ["POST record"] = Once(RecordApi.ProduceAsync),
        ["GET table"] = Once(RecordApi.TableAsync),
        ["GET groups"] = Once(GroupsApi.ListAsync),
        ["GET group"] = Once(GroupsApi.DescribeAsync),
        ["DELETE group"] = Once(GroupsApi.DeleteAsync),
        ["GET reset"] = Once(GroupsApi.PlanAsync),
        ["POST reset"] = Once(GroupsApi.ResetAsync),
    }.ToFrozenDictionary();

    private static Route Once(Func<ApiCall, Task<object>> response) =>
        new(async call => await call.Exchange.RespondAsync(await response(call)), IsStream: false);
}
