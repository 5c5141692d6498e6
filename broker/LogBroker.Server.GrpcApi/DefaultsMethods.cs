using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Server.Security;

namespace LogBroker.Server.GrpcApi;

/// <summary>The methods of logbroker.v1.Cluster for the cluster's defaults. Only translates to broker calls.</summary>
internal sealed class DefaultsMethods(IBroker broker)
{
    private const int KeysMax = 100;

    public void AddTo(ServiceTable table)
    {
        table.Unary(ClusterMethods.ListDefaults, List);
        table.Unary(ClusterMethods.UpdateDefaults, Update);
    }

    private static DefaultEntry EntryOf(DefaultKey key, EffectiveDefaults defaults) => new()
    {
        Key = key.Name,
        Value = key.Show(defaults.Values),
        Source = defaults.SourceOf(key) switch
        {
            DefaultSource.Set => DefaultEntry.Types.Source.Set,
            DefaultSource.Configured => DefaultEntry.Types.Source.Configured,
            _ => DefaultEntry.Types.Source.BuiltIn,
        },
        Documentation = key.Documentation,
    };

    private Task<ListDefaultsResponse> List(ListDefaultsRequest request, ServerCallContext context)
    {
        EffectiveDefaults defaults = broker.Defaults.Current;
        return Task.FromResult(broker.NotReady is { } notReady
            ? context.Refuse<ListDefaultsResponse>(notReady)
            : new ListDefaultsResponse { Defaults = { DefaultKeys.All.Select(key => EntryOf(key, defaults)) } });
    }

    private async Task<UpdateDefaultsResponse> Update(UpdateDefaultsRequest request, ServerCallContext context)
    {
        Caller caller = context.Caller;
        var change = new DefaultsChange(request.Set, request.Unset, request.ValidateOnly) { RemovesLeftOutValues = true };
        BrokerError? tooMany = RequestErrors.TooMany("set", request.Set.Count, KeysMax)
            ?? RequestErrors.TooMany("unset", request.Unset.Count, KeysMax);
        Result<DefaultsPlan> planned = tooMany
            ?? await new AuditedChanges(broker, caller, context.CancellationToken).ChangeDefaults(change);
        if (!planned.IsOk)
        {
            return context.Refuse<UpdateDefaultsResponse>(planned.Error);
        }

        DefaultsPlan plan = planned.Value;
        var changes = DefaultKeys.All
            .Select(key => new UpdateDefaultsResponse.Types.Change { Before = EntryOf(key, plan.Before), After = EntryOf(key, plan.After) })
            .Where(pair => !pair.Before.Equals(pair.After));
        var topics = plan.Topics.Where(topic => caller.MayList(topic.Name)).Select(topic => new UpdateDefaultsResponse.Types.AffectedTopic
        {
            Name = topic.Name,
            Changes = { topic.Changes.ToDictionary() },
        });
        return new UpdateDefaultsResponse { Changes = { changes }, Topics = { topics }, TopicsTotal = plan.Topics.Count };
    }
}
