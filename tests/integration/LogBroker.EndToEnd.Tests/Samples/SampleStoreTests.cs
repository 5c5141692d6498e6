using LogBroker.Protocol.V1;
using LogBroker.Server.Metrics;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The rings of samples, with slots of 5 s that the tests number themselves.</summary>
public sealed class SampleStoreTests
{
    private const long Start = 12 * 30_000_000L;

    private readonly SampleStore _store = new(intervalMs: 5_000);

    [Fact]
    public void An_hour_is_kept_with_the_last_lag_and_the_mean_rate_of_each_minute()
    {
        for (int i = 0; i < 1_200; i++)
        {
            Sample(Start + i, lag: 10 * i, committed: i % 2 * 8);
        }

        Assert.Equal(Enumerable.Range(1_140, 60).Select(i => 10f * i), History(SampleMeasure.Lag));
        Assert.Equal(Enumerable.Range(40, 60).Select(minute => 10f * ((12 * minute) + 11)), History(SampleMeasure.Lag, isCoarse: true));
        Assert.Equal(Enumerable.Repeat(4f, 60), History(SampleMeasure.Committed, isCoarse: true));
        Assert.Equal((11_990, 2), (Latest().Columns[0].Values[0], Latest().Columns[0].Slopes[0]));
    }

    [Fact]
    public void A_value_that_changes_for_the_first_time_keeps_its_history()
    {
        for (int i = 0; i < 20; i++)
        {
            Sample(Start + i, lag: i < 19 ? 7 : 9);
        }

        Assert.Equal([.. Unknown(40), .. Enumerable.Repeat(7f, 19), 9], History(SampleMeasure.Lag));
        Assert.Equal([.. Unknown(58), 7, 9], History(SampleMeasure.Lag, isCoarse: true));
    }

    /// <summary>Otherwise the sum over the nodes would lose the group's past, or count it twice.</summary>
    [Fact]
    public void A_group_that_another_node_coordinated_for_a_while_has_a_gap_there()
    {
        Sample(Start, lag: 5);
        Sample(Start + 1, lag: null);
        Assert.Empty(Latest().Names);
        Assert.Equal([.. Unknown(58), 5, float.NaN], History(SampleMeasure.Lag));
        Sample(Start + 2, lag: 5);
        Assert.Equal([.. Unknown(57), 5, float.NaN, 5], History(SampleMeasure.Lag));
    }

    [Fact]
    public void The_minute_in_which_a_group_has_moved_is_left_to_its_new_node()
    {
        for (int i = 0; i < 16; i++)
        {
            Sample(Start + i, lag: i < 15 ? 5 : null);
        }

        Assert.Equal([.. Unknown(58), 5, float.NaN], History(SampleMeasure.Lag, isCoarse: true));
    }

    [Fact]
    public void A_nodes_lag_is_hidden_from_a_caller_that_may_not_describe_one_of_its_groups()
    {
        Assert.True(_store.Begin(Start));
        _store.Add(_store.Find(SampleKind.Group, "g", "t"), 5, 0, 0, 1);
        _store.Add(_store.Find(SampleKind.Node, "", ""), [.. SampleMeasures.Of(SampleKind.Node).Select(_ => 5.0)]);
        _store.End();
        var latest = new ListLatestSamplesRequest { Kind = SampleKind.Node, Measures = { SampleMeasure.Lag } };
        var history = new GetSampleHistoryRequest { Kind = SampleKind.Node, Measures = { SampleMeasure.Lag } };
        Assert.Equal([5], _store.Latest(latest, _ => true).Columns[0].Values);
        Assert.Equal([double.NaN], _store.Latest(latest, subject => subject.Kind == SampleKind.Node).Columns[0].Values);
        Assert.Empty(_store.History(history, subject => subject.Kind == SampleKind.Node).Series[0].Values);
    }

    [Fact]
    public void A_late_sample_leaves_no_gap_and_a_clock_that_jumps_leaves_no_wrong_history()
    {
        Sample(Start, lag: 1);
        Sample(Start + 2, lag: 2);
        Assert.Equal([.. Unknown(57), 1, 2, 2], History(SampleMeasure.Lag));
        Assert.False(_store.Begin(Start + 1));
        Sample(Start + 100_000, lag: 3);
        Assert.Equal([.. Unknown(59), 3], History(SampleMeasure.Lag, isCoarse: true));
        Sample(Start + 3, lag: 4);
        Assert.Equal([.. Unknown(59), 4], History(SampleMeasure.Lag));
    }

    /// <summary>RabbitMQ's pages sometimes show rates in the millions that never happened (rabbitmq/rabbitmq-server#10066).</summary>
    [Fact]
    public void A_total_that_is_reset_or_gains_a_partition_gives_no_rate()
    {
        var queue = new SampleSubject(SampleKind.Queue, "q", "t");
        (long Total, int Partitions)[] readings = [(59_000_000, 1), (59_000_010, 1), (99_000_000, 2), (99_000_003, 2), (0, 2), (4, 2)];
        Assert.Equal([double.NaN, 10, double.NaN, 3, double.NaN, 4], readings.Select(r => queue.GrowthTo(r.Total, 0, r.Partitions).First));
    }

    [Fact]
    public void Beyond_the_memory_limit_a_group_has_only_its_latest_value()
    {
        for (int i = 0; i < 2; i++)
        {
            Assert.True(_store.Begin(Start + i));
            foreach (string group in Enumerable.Range(0, 20_000).Select(number => $"other-{number}").Append("g"))
            {
                _store.Add(_store.Find(SampleKind.Group, group, "t"), i, i, 0, 1);
            }

            _store.End();
        }

        Assert.Equal([.. Unknown(59), 1], History(SampleMeasure.Lag));
    }

    /// <summary>A series takes its memory for the whole hour when it first changes. Garbage is counted too.</summary>
    [Fact]
    public void The_history_of_2000_topics_and_10000_groups_takes_less_than_25_MB()
    {
        string[] names = [.. Enumerable.Range(0, 10_000).Select(number => $"name-{number}")];
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 3; i++)
        {
            Assert.True(_store.Begin(Start + i));
            foreach (string topic in names.AsSpan(0, 2_000))
            {
                _store.Add(_store.Find(SampleKind.Topic, topic, topic), i, i, i, i, i, i, i, i);
            }

            foreach (string group in names)
            {
                _store.Add(_store.Find(SampleKind.Group, group, "t"), i, i, i, i);
            }

            _store.End();
        }

        long bytes = GC.GetAllocatedBytesForCurrentThread() - before;
        TestContext.Current.TestOutputHelper?.WriteLine($"{bytes} bytes");
        Assert.InRange(bytes, 15_000_000, 25_000_000);
    }

    private static IEnumerable<float> Unknown(int count) => Enumerable.Repeat(float.NaN, count);

    private void Sample(long slot, double? lag, double committed = 0)
    {
        Assert.True(_store.Begin(slot));
        if (lag is not null)
        {
            _store.Add(_store.Find(SampleKind.Group, "g", "t"), lag.Value, committed, 0, 1);
        }

        _store.End();
    }

    private ListLatestSamplesResponse Latest() =>
        _store.Latest(new() { Kind = SampleKind.Group, Measures = { SampleMeasure.Lag } }, _ => true);

    private float[] History(SampleMeasure measure, bool isCoarse = false) =>
    [
        .. _store.History(new() { Kind = SampleKind.Group, Names = { "g" }, Measures = { measure }, Coarse = isCoarse }, _ => true)
            .Series[0].Values,
    ];
}
