namespace LogBroker.Lint.Tests;

public sealed class LineLengthTests
{
    private const int LineCharsMax = 140;

    [Fact]
    public void Lines_stay_under_140_characters()
    {
        Findings.None(Repository.SourceFiles.SelectMany(f => Repository.ReadLines(f)
            .Select((text, index) => (Place: $"{f}:{index + 1}", text.Length, IsTextAlone: text.TrimStart().StartsWith('"')))
            .Where(line => line.Length > LineCharsMax && !line.IsTextAlone)
            .Select(line => $"{line.Place}: {line.Length} characters > {LineCharsMax}")));
    }
}
