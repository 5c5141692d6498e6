using Grpc.Core;
using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Rpc.Server;
using LogBroker.Server.Security;
using Wire = LogBroker.Protocol.V1;

namespace LogBroker.Server.GrpcApi;

/// <summary>The gRPC service logbroker.v1.Queues. Only translates between messages and broker calls.</summary>
public sealed class QueuesService(IBroker broker, TimeProvider time)
{
    private const int EntriesMax = 10_000;
    private const int PageQueues = 200;

    public void AddTo(GrpcServices services)
    {
        var table = new ServiceTable(services);
        table.Duplex(
            Wire.ServerMethods.WithResponses(Wire.QueueMethods.Work, new WorkOutMarshaller()),
            (requests, responses, context) => WorkStream.RunAsync(broker, time, requests, responses, context));
        var work = new UnaryWork(broker);
        table.Unary(Wire.QueueMethods.Receive, work.Receive);
        table.Unary(Wire.QueueMethods.Settle, work.Settle);
        table.Unary(Wire.QueueMethods.CreateQueue, CreateQueue);
        table.Unary(Wire.QueueMethods.GetQueue, (r, c) => Task.FromResult(Respond(Find(broker, r.Queue), c)));
        table.Unary(Wire.QueueMethods.UpdateQueue, UpdateQueue);
        table.Unary(Wire.QueueMethods.DeleteQueue, DeleteQueue);
        table.Unary(Wire.QueueMethods.ListQueues, ListQueues);
        table.Unary(Wire.QueueMethods.DescribeQueue, DescribeQueue);
        table.Unary(Wire.QueueMethods.ResetQueue, ResetQueue);
        table.Unary(Wire.QueueMethods.Redrive, Redrive);
        table.Unary(Wire.QueueMethods.Cancel, Cancel);
        table.Unary(Wire.QueueMethods.ListEntries, ListEntries);
    }

    /// <summary>Looks up a queue that must exist.</summary>
    internal static Result<QueueInfo> Find(IBroker broker, string name) =>
        broker.Queues.Find(name) is { Exists: true } queue ? queue : broker.NotReady ?? Unknown(name);

    /// <summary>Returns all partitions of a topic that must exist.</summary>
    internal static Result<TopicPartition[]> PartitionsOf(IBroker broker, string name) => broker.Topics.Find(name) is { } topic
        ? Enumerable.Range(0, topic.PartitionCount).Select(p => new TopicPartition(name, p)).ToArray()
        : broker.NotReady ?? new BrokerError(ErrorCode.UnknownTopicOrPartition, $"topic {ShownValue.Of(name)} does not exist");

    private static BrokerError Unknown(string name) =>
        new(ErrorCode.UnknownQueue, $"queue {ShownValue.Of(name)} does not exist; list the queues with: logbroker queue list");

    private static BrokerError? CheckOffsets(IReadOnlyList<long> offsets) => RequestErrors.TooMany("offsets", offsets.Count, EntriesMax)
        ?? RequestErrors.OutOfRange("offsets", offsets.DefaultIfEmpty().Min(), 0, long.MaxValue);

    private Wire.QueueMetadata Respond(Result<QueueInfo> queue, ServerCallContext context) => queue.IsOk
        ? QueueMessages.ToMessage(queue.Value, broker.Topics, context.Caller)
        : context.Refuse<Wire.QueueMetadata>(queue.Error);

    private async Task<Wire.QueueMetadata> CreateQueue(Wire.CreateQueueRequest request, ServerCallContext context)
    {
        var change = new QueueChange(request.Queue, QueueChangeMode.Create)
        {
            AddTopics = request.Topics,
            Settings = request.Settings.ToDictionary(s => s.Key, string? (s) => s.Value),
            ValidateOnly = request.ValidateOnly,
        };
        BrokerError? invalid = request.Topics.Count == 0 ? RequestErrors.Invalid("topics", "(empty)", "must name at least one") : null;
        return Respond(invalid ?? await context.ChangesOf(broker).ChangeQueue(change), context);
    }

    private async Task<Wire.QueueMetadata> UpdateQueue(Wire.UpdateQueueRequest request, ServerCallContext context)
    {
        if (request.Unset.FirstOrDefault(request.Set.ContainsKey) is { } both)
        {
            return Respond(RequestErrors.Invalid("unset", ShownValue.Of(both), "is in `set` too; name a key in only one of them"), context);
        }

        var change = new QueueChange(request.Queue, QueueChangeMode.Update)
        {
            AddTopics = request.AddTopics,
            RemoveTopics = request.RemoveTopics,
            Settings = request.Set.Keys.Union(request.Unset).ToDictionary(key => key, key => request.Set.GetValueOrDefault(key)),
            ValidateOnly = request.ValidateOnly,
        };
        return Respond(await context.ChangesOf(broker).ChangeQueue(change), context);
    }

    private async Task<Wire.DeleteQueueResponse> DeleteQueue(Wire.DeleteQueueRequest request, ServerCallContext context)
    {
        BrokerError? error = request.ValidateOnly
            ? Find(broker, request.Queue).Error
            : await context.ChangesOf(broker).DeleteQueue(request.Queue, keepsSettings: false);
        return error is null ? new() : context.Refuse<Wire.DeleteQueueResponse>(error);
    }

    private async Task<Wire.ListQueuesResponse> ListQueues(Wire.ListQueuesRequest request, ServerCallContext context)
    {
        if (broker.NotReady is { } notReady)
        {
            return context.Refuse<Wire.ListQueuesResponse>(notReady);
        }

        Caller caller = context.Caller;
        QueueInfo[] page =
        [
            .. broker.Queues.All
                .Where(q => q.Exists && string.CompareOrdinal(q.Name, request.PageToken) > 0 && caller.MayDescribeGroup(q.Name))
                .Take(PageQueues),
        ];
        IEnumerable<QueueStatus> queues = request.WithDescriptions
            ? await broker.Queues.Describe([.. page.Select(q => q.Name)], context.CancellationToken)
            : page.Select(q => new QueueStatus(q, [], []));
        return new Wire.ListQueuesResponse
        {
            Queues = { queues.Select(q => QueueMessages.ToMessage(q, broker.Topics, caller)) },
            NextPageToken = page.Length == PageQueues ? page[^1].Name : "",
        };
    }

    private async Task<Wire.DescribedQueue> DescribeQueue(Wire.DescribeQueueRequest request, ServerCallContext context) =>
        await broker.Queues.Describe([request.Queue], context.CancellationToken) is [{ Queue.Exists: true } status]
            ? QueueMessages.ToMessage(status, broker.Topics, context.Caller)
            : context.Refuse<Wire.DescribedQueue>(broker.NotReady ?? Unknown(request.Queue));

    private async Task<Wire.ResetQueueResponse> ResetQueue(Wire.ResetQueueRequest request, ServerCallContext context)
    {
        Result<List<QueueReset>> resets = ResetsOf(request);
        Result<QueueInfo> changed = resets.Error ?? await context.ChangesOf(broker).ChangeQueue(
            new QueueChange(request.Queue, QueueChangeMode.Update) { Resets = resets.Value, ValidateOnly = request.ValidateOnly });
        if (!changed.IsOk)
        {
            return context.Refuse<Wire.ResetQueueResponse>(changed.Error);
        }

        var response = new Wire.ResetQueueResponse();
        foreach ((string name, int index) in resets.Value.Select(reset => reset.Partition))
        {
            if (broker.Topics.Find(name) is { } topic && changed.Value.StartOf(new PartitionId(topic.Id, index)) is { } start)
            {
                response.Starts.Add(new Wire.ResetQueueResponse.Types.Start { Topic = name, Partition = index, Offset = start.Offset });
            }
        }

        return response;
    }

    private Result<List<QueueReset>> ResetsOf(Wire.ResetQueueRequest request)
    {
        Dictionary<TopicPartition, QueueReset> resets = [];
        foreach (Wire.ResetQueueRequest.Types.Target target in request.Targets)
        {
            var query = ConsumerService.QueryOf(target.Position, "position");
            Result<TopicPartition[]> partitions =
                target.HasPartition ? new[] { new TopicPartition(target.Topic, target.Partition) } : PartitionsOf(broker, target.Topic);
            if ((query.Error ?? partitions.Error ?? RequestErrors.TooMany("targets", resets.Count + 1, 100_000)) is { } error)
            {
                return error;
            }

            foreach (TopicPartition partition in partitions.Value)
            {
                if (!resets.TryAdd(partition, new QueueReset(partition, query.Value.Kind, query.Value.Value)))
                {
                    return WorkRequests.Repeated("targets", partition);
                }
            }
        }

        return resets.Count == 0 ? RequestErrors.Invalid("targets", "(empty)", "must name at least one topic") : resets.Values.ToList();
    }

    private async Task<Wire.RedriveResponse> Redrive(Wire.RedriveRequest request, ServerCallContext context)
    {
        Result<RedriveOutcome[]> outcomes = CheckOffsets(request.Offsets)
            ?? await context.ChangesOf(broker).Redrive(request.Queue, new(request.Topic, request.Partition), request.Offsets);
        return outcomes.IsOk
            ? new Wire.RedriveResponse { Outcomes = { outcomes.Value.Select(o => (Wire.RedriveResponse.Types.Outcome)(o + 1)) } }
            : context.Refuse<Wire.RedriveResponse>(outcomes.Error);
    }

    private async Task<Wire.CancelResponse> Cancel(Wire.CancelRequest request, ServerCallContext context)
    {
        Result<CancelOutcome[]> outcomes = CheckOffsets(request.Offsets)
            ?? await context.ChangesOf(broker).Cancel(request.Queue, new(request.Topic, request.Partition), request.Offsets);
        return outcomes.IsOk
            ? new Wire.CancelResponse { Outcomes = { outcomes.Value.Select(o => (Wire.CancelResponse.Types.Outcome)(o + 1)) } }
            : context.Refuse<Wire.CancelResponse>(outcomes.Error);
    }

    private async Task<Wire.ListEntriesResponse> ListEntries(Wire.ListEntriesRequest request, ServerCallContext context)
    {
        Result<QueueEntryInfo[]> entries = RequestErrors.OutOfRange("max_entries", request.MaxEntries, 0, EntriesMax)
            ?? RequestErrors.OutOfRange("from_offset", request.FromOffset, 0, long.MaxValue)
            ?? await broker.Queues.ListEntries(
                request.Queue, new(request.Topic, request.Partition), request.FromOffset,
                request.MaxEntries == 0 ? 100 : request.MaxEntries, request.WithCancelled, context.CancellationToken);
        return entries.IsOk
            ? new Wire.ListEntriesResponse { Entries = { entries.Value.Select(QueueMessages.ToMessage) } }
            : context.Refuse<Wire.ListEntriesResponse>(entries.Error);
    }
}
