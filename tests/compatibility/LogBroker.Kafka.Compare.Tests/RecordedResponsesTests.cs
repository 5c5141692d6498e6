using LogBroker.Kafka.Compare.Scenarios;

namespace LogBroker.Kafka.Compare.Tests;

/// <summary>
/// Sends the requests that Kafka 4.3.1 received in <c>tests/compatibility/kafka-compare.sh --record</c>, and compares the responses with
/// the recorded ones. Each field must match, or be listed in <see cref="KnownDifferences"/>.
/// </summary>
public sealed class RecordedResponsesTests(PlayedScenarios played) : IClassFixture<PlayedScenarios>
{
    public static TheoryData<string> ScenarioNames => [.. AllScenarios.List.Select(s => s.Name)];

    [Theory]
    [MemberData(nameof(ScenarioNames))]
    public async Task Responses_match_those_of_Kafka(string scenario)
    {
        var differences = await played.PlayAsync(scenario);
        var unlisted = differences.Where(d => !KnownDifferences.All.Any(known => known.Covers(d))).ToList();
        Assert.True(unlisted.Count == 0, $"scenario | field: Kafka | LogBroker\n{string.Join('\n', unlisted)}");
    }
}
