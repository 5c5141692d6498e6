using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc.Server;

namespace LogBroker.Client.Tests;

/// <summary>The service Tables of a fake broker: a fold of each partition's log.</summary>
internal static class FakeTables
{
    private const int EntriesPerResponse = 2;

    public static void Add(GrpcServices services, FakeBroker broker)
    {
        services.Unary(TableMethods.Get, async (request, context) =>
        {
            await broker.RequestGate(context);
            return Get(broker, request);
        });
        services.Duplex(TableMethods.StreamGet, async (requests, responses, context) =>
        {
            if (!broker.HasLookupStreams)
            {
                throw new Rpc.RpcException(new Rpc.Status(Rpc.StatusCode.Unimplemented, "no streams"));
            }

            while (await requests.MoveNext(context.CancellationToken))
            {
                await broker.RequestGate(context);
                await responses.WriteAsync(new TableStreamGetResponse { Found = Get(broker, requests.Current) });
            }
        });
        services.ServerStreaming(TableMethods.Scan, async (request, responses, _) =>
        {
            FakePartition partition = Find(broker, request.Topic, request.Partition, request.AllowFollower);
            Protocol.V1.TableEntry[] found =
            [
                .. partition.Fold()
                    .Where(e => e.Key.AsSpan().StartsWith(request.Prefix.Span)
                        && (request.After.IsEmpty || e.Key.AsSpan().SequenceCompareTo(request.After.Span) > 0))
                    .Select(static e => e.Value),
            ];
            int responsesSent = 0;
            foreach (Protocol.V1.TableEntry[] some in found.Chunk(EntriesPerResponse))
            {
                if (responsesSent++ > 0 && broker.LosesResponse)
                {
                    broker.LoseResponseOnce();
                }

                var response = new TableScanResponse { Freshness = Freshness(partition) };
                response.Entries.Add(some);
                await responses.WriteAsync(response);
            }
        });
    }

    private static TableGetResponse Get(FakeBroker broker, TableGetRequest request)
    {
        FakePartition partition = Find(broker, request.Topic, request.Partition, request.AllowFollower);
        if (request.Keys.Count > broker.TableKeysMax)
        {
            throw FakeBroker.Error(ErrorCode.LimitExceeded, "keys: the values have no room in one answer");
        }

        SortedDictionary<byte[], Protocol.V1.TableEntry> table = partition.Fold();
        var response = new TableGetResponse { Freshness = Freshness(partition) };
        response.Entries.Add(request.Keys.Select(k => table.GetValueOrDefault(k.ToByteArray())
            ?? new Protocol.V1.TableEntry { Key = k, Offset = -1 }));
        return response;
    }

    private static FakePartition Find(FakeBroker broker, string topic, int partition, bool allowsFollower)
    {
        if (!broker.TryGetTopic(topic, out FakePartition[] partitions))
        {
            throw FakeBroker.Error(ErrorCode.UnknownTopicOrPartition, $"topic \"{topic}\" does not exist");
        }

        if (!allowsFollower)
        {
            broker.RequireLeader(partition);
        }

        return broker.IsTable(topic)
            ? partitions[partition]
            : throw FakeBroker.Error(ErrorCode.NotATable, $"topic \"{topic}\" is not compacted");
    }

    private static Protocol.V1.TableFreshness Freshness(FakePartition partition) =>
        new() { AppliedOffset = partition.End, HighWatermark = partition.End };
}
