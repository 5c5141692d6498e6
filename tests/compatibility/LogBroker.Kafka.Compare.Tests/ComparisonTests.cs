namespace LogBroker.Kafka.Compare.Tests;

/// <summary>Tests the recording format and the comparison, without a broker.</summary>
public sealed class ComparisonTests
{
    private static readonly Recording Kafka = new(
        "scenario",
        [
            new(
                "[highest] a question: Fetch 18",
                ["ErrorCode = InvalidRequest", "Topics[a].Partitions[0].Offset = 4", "Topics[a].Partitions[0].Epoch = 1"]),
            new("[highest] nonsense: bytes", ["closed without an answer"]),
            new("[highest] nonsense: bytes", ["Topics[a] = nothing else"]),
        ]);

    [Fact]
    public void A_recording_is_read_as_it_was_written()
    {
        string text = Kafka.ToString();
        Recording read = Recording.Parse("scenario", text.Split('\n'));
        Assert.Equal(text, read.ToString());
        Assert.Equal(Kafka.Steps.SelectMany(s => s.Lines), read.Steps.SelectMany(s => s.Lines));
        Assert.Empty(Comparison.Of(Kafka, read));
    }

    [Fact]
    public void A_field_that_differs_is_named_with_both_values()
    {
        var ours = new Recording("scenario", [Kafka.Steps[0] with { Lines = [.. Kafka.Steps[0].Lines.Take(2)] }, .. Kafka.Steps.Skip(1)]);
        Difference difference = Assert.Single(Comparison.Of(Kafka, ours));
        Assert.Equal(("Topics[a].Partitions[0].Epoch", "1", "-"), (difference.Field, difference.Kafka, difference.LogBroker));
    }

    [Fact]
    public void A_request_in_only_one_recording_is_a_difference()
    {
        var ours = new Recording("scenario", [.. Kafka.Steps.Take(2), new("[highest] another: Fetch 18", ["ErrorCode = None"])]);
        Assert.Equal(["never asked", "ErrorCode = None"], Comparison.Of(Kafka, ours).Select(d => d.LogBroker));
    }
}
