namespace LogBroker.Storage.Tests;

/// <summary>A kill between two pieces of a write once left a half-written sector, which counts as damage (R67).</summary>
public sealed class WritePiecesTests
{
    private const int Max = WritePieces.BytesMax;

    [Theory]
    [InlineData(100, new[] { Max + 70 })]
    [InlineData(100, new[] { 61, Max, 0, 61, 3 * Max })]
    [InlineData(Max - 1, new[] { 1, Max, 1 })]
    [InlineData(Max - 1, new[] { Max / 2, Max / 2 })]
    [InlineData(0, new[] { 0 })]
    public void A_write_is_split_only_at_multiples_of_the_largest_piece_in_the_file(long at, int[] lengths)
    {
        var random = new Random(1);
        ReadOnlyMemory<byte>[] parts = [.. lengths.Select(length => new ReadOnlyMemory<byte>(random.GetItems<byte>([1, 2, 3], length)))];
        var written = new List<byte>();
        for (var pieces = new WritePieces(at, parts); pieces.MoveNext();)
        {
            Assert.Equal(at + written.Count, pieces.At);
            Assert.True(pieces.At == at || pieces.At % Max == 0, $"a piece begins at {pieces.At}");
            Assert.InRange(pieces.Bytes, 1, Max);
            written.AddRange(pieces.Parts.SelectMany(part => part.ToArray()));
        }

        Assert.True(written.SequenceEqual(parts.SelectMany(part => part.ToArray())));
    }
}
