namespace LogBroker.Client.Tests;

public sealed class WorkHeartbeatsTests
{
    private readonly WorkHeartbeats _heartbeats = new(TimeSpan.Zero);
    private TimeSpan _now;

    [Fact]
    public void An_idle_stream_sends_few_heartbeats_until_the_next_delivery()
    {
        Assert.Equal(15, Run(seconds: 15));
        Assert.Equal(10, Run(seconds: 90));
        _heartbeats.OnWorkResponse(_now);
        Assert.Equal(15, Run(seconds: 15));
    }

    [Fact]
    public void A_worker_that_holds_a_record_is_never_idle()
    {
        for (int second = 0; second < 60; second++)
        {
            _heartbeats.OnBusy(_now);
            Assert.Equal(1, Run(seconds: 1));
            Assert.False(_heartbeats.IsMetadataCurrent);
        }
    }

    [Fact]
    public void The_response_timeout_starts_when_the_heartbeat_is_sent()
    {
        Run(seconds: 15);
        Assert.Equal(TimeSpan.FromSeconds(-1), _heartbeats.Overdue(_now + TimeSpan.FromSeconds(8)));
        Assert.Equal(TimeSpan.FromSeconds(2), _heartbeats.Overdue(_now + TimeSpan.FromSeconds(11)));
    }

    [Fact]
    public void Metadata_is_current_only_while_the_server_reports_no_change()
    {
        Run(seconds: 60, isMetadataUnchanged: false);
        Assert.False(_heartbeats.IsMetadataCurrent);
        Run(seconds: 18);
        Assert.True(_heartbeats.IsMetadataCurrent);
        Run(seconds: 9, isMetadataUnchanged: false);
        Run(seconds: 9);
        Assert.False(_heartbeats.IsMetadataCurrent);
    }

    /// <summary>Returns the number of heartbeats, each of which gets its response at once.</summary>
    private int Run(int seconds, bool isMetadataUnchanged = true)
    {
        int sent = 0;
        for (int i = 0; i < seconds; i++)
        {
            _now += TimeSpan.FromSeconds(1);
            if (_heartbeats.IsDue(_now))
            {
                _heartbeats.OnSent(_now);
                _heartbeats.OnHeartbeatResponse(_now, isMetadataUnchanged);
                sent++;
            }
        }

        return sent;
    }
}
