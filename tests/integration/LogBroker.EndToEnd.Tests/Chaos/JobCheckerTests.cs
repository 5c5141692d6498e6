using LogBroker.Chaos;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The checker of the queue's chaos run finds each kind of violation.</summary>
public sealed class JobCheckerTests
{
    /// <summary>Two jobs with one key. A word is Started, Done, Acknowledged or dead Letter, then the offset, then the attempt.</summary>
    [Theory]
    [InlineData("S01 S02 D02 A02 S14 L14", "")]
    [InlineData("S01 D01 S11", "job 0/1 was neither done nor dead-lettered")]
    [InlineData("S01 D01 A01 S02 L14", "job 0/0 came again after its accept was acknowledged")]
    [InlineData("S01 S11 D11 S02 D02", "job 0/0 was started after job 0/1, which has the same key")]
    [InlineData("L04 L04 L14", "job 0/0 has 2 dead letters")]
    [InlineData("S01 D01 A01 L04 L14", "job 0/0 was accepted and dead-lettered")]
    [InlineData("L02 L14", "job 0/0 was dead-lettered after 2 attempts")]
    [InlineData("S02 S01 D01 L14", "job 0/0 had attempts 2 1")]
    [InlineData("L04 L14 L24", "job 0/2 is not in the topic")]
    public void Each_history_gets_the_expected_verdict(string history, string verdict)
    {
        var words = history.Split(' ').Select(w => (Step: "SDA".IndexOf(w[0]), Job: new JobId(0, w[1] - '0'), Attempt: w[2] - '0'));
        Assert.Equal(verdict, string.Concat(JobChecker.Check(
            [new(new(0, 0), "key", JobKind.Good), new(new(0, 1), "key", JobKind.Good)],
            words.Where(w => w.Step >= 0).Select((w, time) => new JobEvent(time, (JobStep)w.Step, w.Job, w.Attempt)),
            words.Where(w => w.Step < 0).Select(w => (w.Job, w.Attempt)))));
    }
}
