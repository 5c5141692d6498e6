using LogBroker.Kafka.Compare.Scenarios;

namespace LogBroker.Kafka.Compare.Tests;

/// <summary>
/// The same requests that Kafka 4.3.1 was asked, and its answers as they were recorded by
/// <c>tests/compatibility/kafka-compare.sh --record</c>. Each field must agree, or be in <see cref="KnownDifferences"/>.
/// </summary>
public sealed class RecordedResponsesTests(PlayedScenarios played) : IClassFixture<PlayedScenarios>
{
    public static TheoryData<string> ScenarioNames => [.. AllScenarios.List.Select(s => s.Name)];

    [Theory]
    [MemberData(nameof(ScenarioNames))]
    public async Task Answers_are_those_of_Kafka(string scenario)
    {
        var differences = await played.PlayAsync(scenario);
        var unlisted = differences.Where(d => !KnownDifferences.All.Any(known => known.Covers(d))).ToList();
        Assert.True(unlisted.Count == 0, $"scenario | field: Kafka | LogBroker\n{string.Join('\n', unlisted)}");
    }
}
