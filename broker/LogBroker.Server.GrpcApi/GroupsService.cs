using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Protocol;
using LogBroker.Rpc.Server;
using LogBroker.Server.Security;
using Wire = LogBroker.Protocol.V1;

namespace LogBroker.Server.GrpcApi;

/// <summary>The gRPC service logbroker.v1.Groups. Only translates between messages and broker calls.</summary>
public sealed class GroupsService(IBroker broker, LocalNodeInfo facts)
{
    private const int DescribeConcurrency = 64;
    private const int PageBytes = 1024 * 1024;

    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        table.Unary(Wire.GroupMethods.FindCoordinator, FindCoordinator);
        table.Duplex(Wire.GroupMethods.Join, Join);
        table.Unary(Wire.GroupMethods.LeaveGroup, LeaveGroup);
        table.Unary(Wire.GroupMethods.CommitOffsets, CommitOffsets);
        table.Unary(Wire.GroupMethods.FetchCommitted, FetchCommitted);
        table.Unary(Wire.GroupMethods.ListGroups, ListGroups);
        table.Unary(Wire.GroupMethods.DescribeGroup, DescribeGroup);
        table.Unary(Wire.GroupMethods.AlterOffsets, AlterOffsets);
        table.Unary(Wire.GroupMethods.SetGroupFilter, SetGroupFilter);
        table.Unary(Wire.GroupMethods.DeleteGroup, DeleteGroup);
    }

    private async Task<Wire.FindCoordinatorResponse> FindCoordinator(
        Wire.FindCoordinatorRequest request, ServerCallContext context)
    {
        var location = GroupChecks.GroupId(request.Group) ?? await broker.Groups.FindCoordinator(request.Group, context.CancellationToken);
        return CoordinatorMessages.ResponseOf(location, broker, facts, context);
    }

    private async Task Join(
        IAsyncStreamReader<Wire.JoinRequest> requests, IServerStreamWriter<Wire.JoinResponse> responses, ServerCallContext context)
    {
        if (!await requests.MoveNext(context.CancellationToken))
        {
            return;
        }

        if (requests.Current.Open is not { } open)
        {
            context.Refuse(RequestErrors.Invalid("message", "(none)", "must be `open` in the first message of the stream"));
            return;
        }

        var opening = GroupMessages.OpeningOf(open, HostAndPort(context.Peer));
        BrokerError? refusal = AuthorizedCall.Of(context).Check(open) ?? opening.Error ?? broker.Groups.CheckFilter(opening.Value.Filter);
        if (refusal is not null)
        {
            context.Refuse(refusal);
            return;
        }

        var stream = new JoinStream(requests, responses, context, context.Stopping)
        {
            FilterVisibleTopics = context.Caller.Visible,
            HasFilter = opening.Value.Filter.Length > 0,
        };
        await stream.RunAsync(sink => broker.Groups.Join(opening.Value, sink));
    }

    private async Task<Wire.LeaveGroupResponse> LeaveGroup(Wire.LeaveGroupRequest request, ServerCallContext context)
    {
        var error = await broker.Groups.Leave(
            request.Group, request.MemberId, request.MemberEpoch, request.Temporarily, context.CancellationToken);
        return error is null ? new Wire.LeaveGroupResponse() : context.Refuse<Wire.LeaveGroupResponse>(error);
    }

    private async Task<Wire.CommitOffsetsResponse> CommitOffsets(Wire.CommitOffsetsRequest request, ServerCallContext context)
    {
        OffsetToStore[] offsets =
        [
            .. request.Offsets.Select(o => new OffsetToStore(
                new TopicPartition(o.Topic, o.Partition), o.Offset, o.LeaderEpoch, o.Metadata)),
        ];
        var stored = await broker.Groups.Commit(
            new OffsetCommit(request.Group, request.MemberId, request.MemberEpoch, offsets)
            {
                Transaction = TransactionsService.WriteOf(request.Transaction),
            },
            context.CancellationToken);
        if (!stored.IsOk)
        {
            return context.Refuse<Wire.CommitOffsetsResponse>(stored.Error);
        }

        var response = new Wire.CommitOffsetsResponse();
        for (int i = 0; i < offsets.Length; i++)
        {
            response.Offsets.Add(new Wire.CommittedOffset
            {
                Topic = offsets[i].Partition.Topic,
                Partition = offsets[i].Partition.Partition,
                Offset = offsets[i].Offset,
                LeaderEpoch = offsets[i].LeaderEpoch,
                Error = stored.Value[i] is { } error ? context.Addresses.ToStatus(error) : null,
            });
        }

        return response;
    }

    private async Task<Wire.FetchCommittedResponse> FetchCommitted(Wire.FetchCommittedRequest request, ServerCallContext context)
    {
        TopicPartition[]? requested = request.Partitions.Count == 0
            ? null
            : [.. request.Partitions.SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Topic, p)))];
        var stored = GroupChecks.GroupId(request.Group)
            ?? await broker.Groups.FetchCommitted(request.Group, requested, context.CancellationToken);
        if (!stored.IsOk)
        {
            return context.Refuse<Wire.FetchCommittedResponse>(stored.Error);
        }

        var response = new Wire.FetchCommittedResponse();
        response.Offsets.Add(stored.Value.Where(o => context.Caller.MayDescribeTopic(o.Partition.Topic)).Select(GroupMessages.ToMessage));
        return response;
    }

    private async Task<Wire.ListGroupsResponse> ListGroups(Wire.ListGroupsRequest request, ServerCallContext context)
    {
        if (broker.NotReady is { } notReady)
        {
            return context.Refuse<Wire.ListGroupsResponse>(notReady);
        }

        var response = new Wire.ListGroupsResponse();
        Caller caller = context.Caller;
        long bytes = 0;

        // Leaves out the group with the empty id too, which only Kafka's protocol can name.
        var groups = (await broker.Groups.ListAfter(request.PageToken, context.CancellationToken))
            .Where(g => caller.MayDescribeGroup(g.Group));
        foreach (var chunk in groups.Select(GroupMessages.ToMessage).Chunk(DescribeConcurrency))
        {
            Result<DescribedGroup>[] described = !request.WithDescriptions ? []
                : await Task.WhenAll(chunk.Select(g => broker.Groups.DescribeFor(caller, g.Group, context.CancellationToken).AsTask()));
            for (int i = 0; i < chunk.Length; i++)
            {
                if (bytes >= PageBytes)
                {
                    response.NextPageToken = response.Groups[^1].Group;
                    return response;
                }

                if (request.WithDescriptions && described[i].IsOk)
                {
                    chunk[i].Description = GroupMessages.ToMessage(described[i].Value, broker.Topics);
                }

                bytes += chunk[i].CalculateSize();
                response.Groups.Add(chunk[i]);
            }
        }

        return response;
    }

    private async Task<Wire.DescribeGroupResponse> DescribeGroup(Wire.DescribeGroupRequest request, ServerCallContext context)
    {
        var described = GroupChecks.GroupId(request.Group)
            ?? await broker.Groups.DescribeFor(context.Caller, request.Group, context.CancellationToken);
        return described.IsOk
            ? GroupMessages.ToMessage(described.Value, broker.Topics)
            : context.Refuse<Wire.DescribeGroupResponse>(described.Error);
    }

    private async Task<Wire.AlterOffsetsResponse> AlterOffsets(Wire.AlterOffsetsRequest request, ServerCallContext context)
    {
        OffsetTarget[] targets =
            [.. request.Targets.Select(t => new OffsetTarget(new TopicPartition(t.Topic, t.Partition), t.Offset))];
        var changes = await context.ChangesOf(broker).AlterOffsets(request.Group, targets, request.ValidateOnly);
        if (!changes.IsOk)
        {
            return context.Refuse<Wire.AlterOffsetsResponse>(changes.Error);
        }

        var response = new Wire.AlterOffsetsResponse();
        response.Changes.Add(changes.Value.Select(c => new Wire.AlterOffsetsResponse.Types.Change
        {
            Topic = c.Partition.Topic,
            Partition = c.Partition.Partition,
            Before = c.Before,
            After = c.After,
        }));
        return response;
    }

    private async Task<Wire.SetGroupFilterResponse> SetGroupFilter(Wire.SetGroupFilterRequest request, ServerCallContext context)
    {
        var error = GroupChecks.GroupId(request.Group)
            ?? await context.ChangesOf(broker).SetGroupFilter(request.Group, SubscriptionFilter.Normalize(request.Filter));
        return error is null ? new Wire.SetGroupFilterResponse() : context.Refuse<Wire.SetGroupFilterResponse>(error);
    }

    private async Task<Wire.DeleteGroupResponse> DeleteGroup(Wire.DeleteGroupRequest request, ServerCallContext context)
    {
        var error = GroupChecks.GroupId(request.Group) ?? await context.ChangesOf(broker).DeleteGroup(request.Group, request.ValidateOnly);
        return error is null ? new Wire.DeleteGroupResponse() : context.Refuse<Wire.DeleteGroupResponse>(error);
    }

    // Strip gRPC's "ipv4:" or "ipv6:" prefix, so that the address matches what netstat shows.
    private static string HostAndPort(string peer) =>
        peer.StartsWith("ipv4:", StringComparison.Ordinal) || peer.StartsWith("ipv6:", StringComparison.Ordinal) ? peer[5..] : peer;
}
