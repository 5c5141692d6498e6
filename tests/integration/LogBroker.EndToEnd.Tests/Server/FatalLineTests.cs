using LogBroker.Server.Process;
using LogBroker.Storage;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The last line and the exit code of a broker that cannot continue.</summary>
public sealed class FatalLineTests
{
    /// <summary>An overflow used to be reported as a disk failure, with the exit code after which systemd does not restart.</summary>
    [Fact]
    public void A_bug_has_its_stack_trace_and_does_not_blame_the_disk()
    {
        var (code, line) = ServerFatalFailure.Describe("partition loop", Assert.Throws<OverflowException>(() => Negate(long.MinValue)));

        Assert.Equal(ServerExit.Failed, code);
        Assert.Matches(@"^LogBroker stopped: partition loop: internal error\. .*OverflowException.* at .*FatalLineTests[^\n]*\z", line);
        Assert.DoesNotContain("disk", line[..line.IndexOf("System.", StringComparison.Ordinal)], StringComparison.Ordinal);
    }

    [Fact]
    public void A_disk_failure_inside_another_exception_blames_the_disk()
    {
        var failure = new DiskFailedException("fsync", "/data/a.log", 5, "Input/output error");
        var (code, line) = ServerFatalFailure.Describe("a background task", new AggregateException(failure));

        Assert.Equal(ServerExit.DiskFailed, code);
        Assert.StartsWith("LogBroker stopped: a background task: fsync /data/a.log: Input/output error", line, StringComparison.Ordinal);
        Assert.EndsWith("check the disk first.", line, StringComparison.Ordinal);
    }

    private static long Negate(long number) => checked(-number);
}
