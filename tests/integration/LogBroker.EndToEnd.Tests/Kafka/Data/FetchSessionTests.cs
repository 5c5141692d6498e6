using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Kafka;
using LogBroker.Storage;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Fetch sessions give readers the same information as full fetches, and their cache is bounded.</summary>
public sealed class FetchSessionTests
{
    private const short Version = 12;

    /// <summary>The combined responses of a session equal the response to one full fetch, whatever happens in between.</summary>
    [Fact]
    public void Incremental_fetches_add_up_to_the_result_of_a_full_fetch()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var sessions = new FetchSessions(TimeProvider.System);
            ModelPartition[] partitions = [.. Enumerable.Range(0, 6).Select(_ => new ModelPartition())];
            var reader = new ModelReader(sessions);
            for (int step = 0; step < 60; step++)
            {
                partitions[random.Next(partitions.Length)].Change(random);
                reader.ChangeList(random, partitions.Length);
                if (random.Next(3) > 0)
                {
                    reader.Fetch(partitions);
                    Assert.True(reader.Received.SequenceEqual(reader.WithoutSession(partitions)), $"seed {seed}, step {step}");
                }
            }
        }
    }

    [Fact]
    public void A_full_cache_keeps_active_sessions_and_evicts_small_old_ones_for_larger_ones()
    {
        var time = new FakeTimeProvider();
        var sessions = new FetchSessions(time, sessionsMax: 2, partitionsMax: 10);
        int small = Open(sessions, 1);
        int large = Open(sessions, 4);
        Assert.Equal(0, Open(sessions, 5)); // both are new
        time.Advance(TimeSpan.FromMinutes(1.5));
        Use(sessions, small, 1);
        Use(sessions, large, 1);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(0, Open(sessions, 1)); // no session is smaller or unused
        int larger = Open(sessions, 3);
        Assert.NotEqual(0, larger);
        Assert.Null(sessions.Acquire(Going(small, 2), Version, out KafkaError error));
        Assert.Equal(KafkaError.FetchSessionIdNotFound, error);
        Use(sessions, large, 2);
        time.Advance(TimeSpan.FromMinutes(2.5));
        Assert.NotEqual(0, Open(sessions, 1)); // any unused session may be evicted
        Assert.Equal(2, sessions.Count);
        time.Advance(TimeSpan.FromMinutes(2.5));
        Assert.Equal(0, Open(sessions, 11)); // more partitions than all sessions together may have
    }

    [Fact]
    public void Two_requests_do_not_share_a_session()
    {
        var sessions = new FetchSessions(TimeProvider.System);
        int id = Open(sessions, 2);
        FetchRequest first = Going(id, 1);
        FetchSession session = sessions.Acquire(first, Version, out _)!;
        Assert.Null(sessions.Acquire(Going(id, 2), Version, out KafkaError error));
        Assert.Equal(KafkaError.InvalidFetchSessionEpoch, error);
        Assert.Equal(id, sessions.Release(first, session));
        Use(sessions, id, 2);
        Assert.Null(sessions.Acquire(Going(id, 3), version: 13, out error));
        Assert.Equal(KafkaError.FetchSessionTopicIdError, error);
    }

    private static int Open(FetchSessions sessions, int partitions)
    {
        FetchRequest request = Requests.Fetch("t", [.. Enumerable.Range(0, partitions).Select(p => Requests.From(0, p))]);
        request.SessionEpoch = 0;
        return sessions.Release(request, sessions.Acquire(request, Version, out _)!);
    }

    private static void Use(FetchSessions sessions, int id, int epoch)
    {
        FetchRequest request = Going(id, epoch);
        Assert.Equal(id, sessions.Release(request, sessions.Acquire(request, Version, out _)!));
    }

    private static FetchRequest Going(int id, int epoch) => new() { SessionId = id, SessionEpoch = epoch };

    /// <summary>A partition that is appended to, trimmed, and sometimes led elsewhere.</summary>
    private sealed class ModelPartition
    {
        private long _start;
        private long _end;
        private bool _isLedElsewhere;

        public void Change(Random random)
        {
            _ = random.Next(4) switch
            {
                0 or 1 => _end += random.Next(1, 5),
                2 => _start = random.NextInt64(_start, _end + 1),
                _ => (_isLedElsewhere = !_isLedElsewhere) ? 1 : 0,
            };
        }

        public FetchedItem Find(Offset offset)
        {
            BrokerError? error = _isLedElsewhere ? new BrokerError(ErrorCode.NotLeader, "led elsewhere") : null;
            LogSlice slice = error is null && offset.Value < _end ? new ModelSlice(offset, new Offset(_end)) : LogSlice.Empty(offset);
            return new FetchedItem(error, slice, new Offset(_start), new Offset(_end), new Epoch(1));
        }
    }

    /// <summary>A client with a session. It sends only changes, and keeps the last state that it received for each partition.</summary>
    private sealed class ModelReader(FetchSessions sessions)
    {
        private readonly KafkaCluster _cluster = new(new StubBroker(1));
        private readonly Dictionary<int, long> _positions = [];
        private readonly HashSet<int> _changed = [];
        private readonly HashSet<int> _forgotten = [];
        private int _session;
        private int _epoch;

        /// <summary>Partition, error, high watermark and log start.</summary>
        public SortedSet<(int, int, long, long)> Received { get; } = [];

        public void ChangeList(Random random, int partitions)
        {
            int partition = random.Next(partitions);
            if (_positions.Count > 1 && random.Next(8) == 0 && _positions.Remove(partition))
            {
                _ = _changed.Remove(partition);
                _forgotten.Add(partition);
            }
            else if (_positions.TryAdd(partition, 0))
            {
                _forgotten.Remove(partition);
                _changed.Add(partition);
            }
        }

        public void Fetch(ModelPartition[] partitions)
        {
            FetchRequest request = RequestOf(_epoch == 0 ? _positions.Keys : _changed);
            (request.SessionId, request.SessionEpoch) = (_session, _epoch++);
            request.ForgottenTopicsData = [new FetchRequest.ForgottenTopic { Topic = "t", Partitions = [.. _forgotten] }];
            Received.RemoveWhere(h => _forgotten.Contains(h.Item1));
            _changed.Clear();
            _forgotten.Clear();
            FetchSession session = sessions.Acquire(request, Version, out _)!;
            FetchResponse response = SendFetch(session, request, partitions);
            _session = sessions.Release(request, session);
            foreach (FetchResponse.PartitionData returned in response.Responses.SelectMany(t => t.Partitions))
            {
                Received.RemoveWhere(h => h.Item1 == returned.PartitionIndex);
                Received.Add(FactsOf(returned));
                if (returned.Records.Length > 0)
                {
                    _positions[returned.PartitionIndex] = returned.HighWatermark;
                    _changed.Add(returned.PartitionIndex);
                }
            }
        }

        public IEnumerable<(int, int, long, long)> WithoutSession(ModelPartition[] partitions)
        {
            FetchRequest request = RequestOf(_positions.Keys);
            FetchResponse response = SendFetch(new FetchSession(request, Version), request, partitions);
            return response.Responses.SelectMany(t => t.Partitions).Select(FactsOf).Order();
        }

        private FetchResponse SendFetch(FetchSession session, FetchRequest request, ModelPartition[] partitions) =>
            new FetchResponses(_cluster, session, request, Version, NoAuth.Caller())
                    .Of(
                new FetchedSlices([.. session.Items.Select(i => partitions[i.Partition.Partition].Find(i.Offset))]));

        private FetchRequest RequestOf(IEnumerable<int> partitions) =>
            Requests.Fetch("t", [.. partitions.Select(p => Requests.From(_positions[p], p))]);

        private static (int, int, long, long) FactsOf(FetchResponse.PartitionData returned) =>
            (returned.PartitionIndex, returned.ErrorCode, returned.HighWatermark, returned.LogStartOffset);
    }
}
