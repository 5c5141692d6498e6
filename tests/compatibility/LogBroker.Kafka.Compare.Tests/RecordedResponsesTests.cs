using LogBroker.Kafka.Compare.Scenes;

namespace LogBroker.Kafka.Compare.Tests;

/// <summary>
/// The same requests that Kafka 4.3.1 was asked, and its answers as they were recorded by
/// <c>tests/compatibility/kafka-compare.sh --record</c>. Each field must agree, or be in <see cref="KnownDifferences"/>.
/// </summary>
public sealed class RecordedResponsesTests(PlayedScenes played) : IClassFixture<PlayedScenes>
{
    public static TheoryData<string> SceneNames => [.. AllScenes.List.Select(s => s.Name)];

    [Theory]
    [MemberData(nameof(SceneNames))]
    public async Task Answers_are_those_of_Kafka(string scene)
    {
        var differences = await played.PlayAsync(scene);
        var unlisted = differences.Where(d => !KnownDifferences.All.Any(known => known.Covers(d))).ToList();
        Assert.True(unlisted.Count == 0, $"scene | field: Kafka | LogBroker\n{string.Join('\n', unlisted)}");
    }
}
