using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.TestKit;
using static LogBroker.Simulator.Tests.QueueScript;

namespace LogBroker.Simulator.Tests;

/// <summary>
/// Queues with a filter, through changes of leader and of filter. A filter here is a number, which matches the values that it divides; a
/// record's value is its offset. The server's own filters are tested in LogBroker.Features.Tests.
/// </summary>
[Guarantee("Consumers see committed records in order")]
public sealed class QueueFilterTests
{
    private Result<bool> _schemas = false;
    private bool _matchesNothing;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Q24_Each_record_is_accepted_or_counted_once_through_crashes(int seed)
    {
        var random = new SimRandom((ulong)seed);
        var limits = new QueueSettings { ScanRecordsMax = 7, PageBits = 2, WriteBytesTarget = 600, BlockedPerKeyMax = 4 };
        using var script = new QueueScript("queue.filter=3 queue.order=key", nodes: 3, limits: limits);
        List<long> accepted = [];
        for (int round = 0; round < 5; round++)
        {
            script.Produce(60, key: _ => random.Pick(["hot", "hot", "a", "b", null]), codec: (CompressionCodec)(round % 2));
            ScriptedWorker worker = Worker(script);
            long[] offsets = worker.Fetch(random.Pick([1, 5, 50]));
            worker.Settle(SettleAction.Accept, offsets);
            accepted.AddRange(offsets);
            script.CrashLeader();
        }

        accepted.AddRange(Worker(script).Drain());
        Assert.Equal(Range(0, 300).Where(offset => offset % 3 == 0), accepted.Order());
        Assert.Equal((100, 200, 300), (script.Counts.Accepted, script.Counts.Filtered, script.Counts.Start));
    }

    [Fact]
    public void Q25_The_records_of_a_parked_key_keep_the_filter_with_which_the_cursor_passed_them()
    {
        using var script = new QueueScript("queue.order=key", nodes: 3, limits: new() { BlockedPerKeyMax = 2 });
        ScriptedWorker worker = Worker(script);
        script.Produce(20, key: _ => "hot");
        Assert.Equal([0], worker.Fetch());
        foreach (string filter in (string[])["2", "5", ""])
        {
            Assert.True(script.Change(new(Queue, QueueChangeMode.Update) { Settings = Pairs("queue.filter=" + filter) }).IsOk);
            script.Produce(20, key: _ => "hot");
            Assert.Empty(worker.Fetch());
        }

        worker.Settle(SettleAction.Accept, 0);
        script.CrashLeader();
        Assert.Equal(
            [.. Range(1, 19), .. Range(20, 20).Where(n => n % 2 == 0), .. Range(40, 20).Where(n => n % 5 == 0), .. Range(60, 20)],
            Worker(script).Drain());
        Assert.Equal((26, 80), (script.Counts.Filtered, script.Counts.Start));
    }

    [Fact]
    public void Q26_A_scan_that_met_an_unknown_schema_waits_for_the_controller_and_is_repeated()
    {
        using var script = new QueueScript("queue.filter=2");
        script.Produce(4);
        _schemas = new BrokerError(ErrorCode.Busy, "no controller");
        _matchesNothing = true;
        ScriptedWorker worker = Worker(script);
        Assert.Empty(worker.Fetch());
        Assert.Equal(("no controller", 0, 0), (script.Status.Detail, script.Counts.Cursor, script.Counts.Filtered));

        _schemas = true;
        Assert.Equal([0, 2], worker.Drain());
        Assert.Equal(2, script.Counts.Filtered);
    }

    [Fact]
    public void The_stored_head_keeps_its_format()
    {
        var state = new QueueState(new() { BlockedPerKeyMax = 1 }, new QueueHead { Cursor = 10 }, 50);
        new QueueCursor(state).Advance([new(10, 1, 0), new(11, 1, 0), new(12, 1, 0)], 16, new(2), 0, "key = a", filtered: 3);
        string golden = Path.Combine(RepositoryRoot.Path, "tests/golden/queue-filters.hex");
        Assert.Equal(File.ReadAllText(golden).Trim(), Convert.ToHexStringLower(state.TakeWrite().Head.ToByteArray()));
    }

    /// <summary>Opens a session at the present leader. A node that has restarted needs the filters again.</summary>
    private ScriptedWorker Worker(QueueScript script)
    {
        script.LeaderOf(Jobs).Call(broker =>
        {
            broker.Queues.UseFilters(query => new Multiples(this, long.Parse(query.Source, provider: null)));
            return Task.CompletedTask;
        });
        return script.Worker("w");
    }

    private sealed class Multiples(QueueFilterTests test, long divisor) : IScanFilter
    {
        public bool MayMatch(ReadOnlySpan<byte> records) => true;

        public bool Matches(in RecordParts record) => !test._matchesNothing && long.Parse(record.Value.Span, provider: null) % divisor == 0;

        public ValueTask<Result<bool>> MustRepeat(CancellationToken cancellation)
        {
            if (test._schemas.IsOk)
            {
                test._matchesNothing = false;
            }

            return new(test._schemas);
        }

        public void Dispose()
        {
        }
    }
}
