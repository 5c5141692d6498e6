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
        ["GET cluster"] = Unary(ClusterApi.DescribeAsync),
        ["GET flow"] = Unary(FlowApi.DescribeAsync),
        ["GET addresses"] = Unary(ClusterApi.AddressesAsync),
        ["POST history"] = Unary(SamplesApi.HistoryAsync),
        ["GET lag"] = Unary(SamplesApi.LagAsync),
        ["GET connections"] = Unary(ConnectionsApi.ListAsync),
        ["GET topic-clients"] = Unary(ConnectionsApi.OfTopicAsync),
        ["GET settings"] = Unary(ClusterApi.SettingsAsync),
        ["GET topics"] = Unary(TopicList.ListAsync),
        ["GET topic"] = Unary(TopicsApi.DescribeAsync),
        ["GET partitions"] = Unary(TopicsApi.PartitionsAsync),
        ["POST topic"] = Unary(TopicsApi.CreateAsync),
        ["DELETE topic"] = Unary(TopicsApi.DeleteAsync),
        ["GET topic-deletion"] = Unary(TopicPlansApi.PlanDeletionAsync),
        ["POST topic-setting-plan"] = Unary(TopicPlansApi.PlanSettingAsync),
        ["POST topic-setting"] = Unary(TopicPlansApi.SetAsync),
        ["POST page"] = Unary(RecordPage.ReadAsync),
        ["POST tail"] = Lines(LiveTail.FollowAsync),
        ["POST search"] = Lines(RecordSearch.RunAsync),
        ["POST counts"] = Lines(MatchCounts.RunAsync),
        ["GET export"] = new(RecordExport.WriteAsync, IsStream: true),
        ["GET record"] = Unary(RecordApi.ReadAsync),
        ["GET topic-schemas"] = Unary(ProduceApi.SchemasAsync),
        ["POST record-plan"] = Unary(ProduceApi.PlanAsync),
        ["POST record"] = Unary(ProduceApi.ProduceAsync),
        ["GET letter-state"] = Unary(LetterState.DescribeAsync),
        ["GET table"] = Unary(TableApi.FindAsync),
        ["GET groups"] = Unary(GroupList.ListAsync),
        ["GET group"] = Unary(GroupsApi.DescribeAsync),
        ["DELETE group"] = Unary(GroupsApi.DeleteAsync),
        ["GET reset"] = Unary(GroupsApi.PlanAsync),
        ["POST reset"] = Unary(GroupsApi.ResetAsync),
        ["GET queues"] = Unary(QueuesApi.ListAsync),
        ["GET queue"] = Unary(QueuesApi.DescribeAsync),
        ["POST queue-filter"] = Unary(QueuesApi.SetFilterAsync),
        ["GET dead-letters"] = Unary(QueuesApi.DeadLettersAsync),
        ["GET redrive"] = Unary(RedriveApi.PlanAsync),
        ["POST redrive"] = Unary(RedriveApi.RedriveAsync),
        ["GET subjects"] = Unary(SchemasApi.ListAsync),
        ["GET subject"] = Unary(SchemasApi.DescribeAsync),
        ["GET topic-defaults"] = Unary(TopicPlansApi.DefaultsAsync),
        ["GET more-partitions"] = Unary(TopicPlansApi.PlanPartitionsAsync),
        ["POST more-partitions"] = Unary(TopicPlansApi.AddPartitionsAsync),
        ["GET purge"] = Unary(PurgeApi.PlanTopicAsync),
        ["POST purge"] = Unary(PurgeApi.PurgeTopicAsync),
        ["GET queue-purge"] = Unary(PurgeApi.PlanQueueAsync),
        ["POST queue-purge"] = Unary(PurgeApi.PurgeQueueAsync),
        ["GET group-dead-letters"] = Unary(DeadLettersApi.OfGroupAsync),
        ["GET replay"] = Unary(DeadLettersApi.PendingAsync),
        ["POST replay"] = Unary(DeadLettersApi.RequestReplayAsync),
        ["GET reset-to-originals"] = Unary(DeadLettersApi.PlanResetAsync),
        ["POST dead-letter-copy"] = Unary(DeadLettersApi.CopyAsync),
        ["GET reassignments"] = Unary(ReassignmentsApi.ListAsync),
        ["POST reassignment-plan"] = Unary(ReassignmentsApi.PlanAsync),
        ["POST reassignment-plan-again"] = Unary(ReassignmentsApi.PlanAgainAsync),
        ["POST reassignments"] = Unary(ReassignmentsApi.StartAsync),
        ["DELETE reassignments"] = Unary(ReassignmentsApi.CancelAsync),
        ["POST throttle"] = Unary(ReassignmentsApi.ThrottleAsync),
        ["GET transactions"] = Unary(TransactionsApi.ListAsync),
        ["GET transaction"] = Unary(TransactionsApi.DescribeAsync),
        ["DELETE transaction"] = Unary(TransactionsApi.AbortAsync),
        ["GET users"] = Unary(UsersApi.ListAsync),
        ["GET user"] = Unary(UsersApi.DescribeAsync),
        ["POST permissions"] = Unary(PermissionsApi.CheckAsync),
        ["POST user-plan"] = Unary(UsersApi.PlanAsync),
        ["POST user"] = Unary(UsersApi.SetAsync),
        ["DELETE user"] = Unary(UsersApi.DeleteAsync),
        ["GET acls"] = Unary(AclsApi.ListAsync),
        ["GET acl-choices"] = Unary(AclsApi.ChoicesAsync),
        ["POST acl-plan"] = Unary(AclsApi.PlanAsync),
        ["POST acls"] = Unary(AclsApi.ChangeAsync),
        ["GET quotas"] = Unary(QuotasApi.ListAsync),
        ["POST quota-plan"] = Unary(QuotasApi.PlanAsync),
        ["POST quota"] = Unary(QuotasApi.ChangeAsync),
    }.ToFrozenDictionary();

    private static Route Unary(Func<ApiCall, Task<object>> response) =>
        new(async call => await call.Exchange.RespondAsync(await response(call)), IsStream: false);

    private static Route Lines(Func<ApiCall, Task> serve) => new(call => Heartbeat.WhileAsync(call, serve), IsStream: true);
}
