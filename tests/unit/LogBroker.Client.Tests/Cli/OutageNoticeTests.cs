using LogBroker.Cli;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>How long-running commands report broker outages.</summary>
public sealed class OutageNoticeTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly StringWriter _stderr = new() { NewLine = "\n" };

    /// <summary>Regression: when a broker stopped, produce and consume printed nothing for two minutes.</summary>
    [Fact]
    public void ALongOutageIsReportedOnce()
    {
        OutageNotice notice = Create("consume", "t", "--follow");
        Retry(notice, OutageNotice.ReportDelay - TimeSpan.FromSeconds(1));
        Assert.Empty(_stderr.ToString());
        Retry(notice, TimeSpan.FromMinutes(1));
        Assert.Equal("still trying: cannot reach a:1: Connection refused\n", _stderr.ToString());
    }

    [Fact]
    public void EachLongOutageIsReportedAndShortOnesAreNot()
    {
        OutageNotice notice = Create("consume", "t", "--follow");
        for (int i = 0; i < 5; i++)
        {
            Retry(notice, OutageNotice.ReportDelay - TimeSpan.FromSeconds(1));
            _time.Advance(OutageNotice.OutageEndDelay);
        }

        Assert.Empty(_stderr.ToString());
        Retry(notice, TimeSpan.FromMinutes(1));
        _time.Advance(OutageNotice.OutageEndDelay);
        Retry(notice, TimeSpan.FromMinutes(1));
        Assert.Equal(2, _stderr.ToString().Count(static c => c == '\n'));
    }

    [Fact]
    public void TheReasonWhyAMemberWaitsIsReported()
    {
        LogEvents.MemberWaits(Create("consume", "t", "-g", "g"), LogLevel.Warning, "g", "topic t does not exist");
        Assert.Equal("group g: this member is waiting: topic t does not exist\n", _stderr.ToString());
    }

    [Fact]
    public void QuietModeReportsNoOutage()
    {
        Retry(Create("consume", "t", "--follow", "-q"), TimeSpan.FromMinutes(1));
        Assert.Empty(_stderr.ToString());
    }

    private void Retry(OutageNotice notice, TimeSpan duration)
    {
        for (TimeSpan passed = TimeSpan.Zero; passed < duration; passed += TimeSpan.FromSeconds(1))
        {
            LogEvents.CallRetried(notice, 1, 1000, "cannot reach a:1: Connection refused");
            LogEvents.MetadataNotRefreshed(notice, "t", "another sentence");
            _time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    private OutageNotice Create(params string[] args)
    {
        var tree = new CommandTree();
        var host = new CliHost
        {
            Stdout = Stream.Null,
            Stderr = _stderr,
            Stdin = Stream.Null,
            Time = _time,
            Environment = static _ => null,
        };
        return new OutageNotice(new CommandContext(host, tree.Root.Parse(args), tree.Globals));
    }
}
