namespace LogBroker.Protocol.Tests;

public sealed class OffsetGapTests
{
    [Fact]
    public void Counts_and_positions_agree_with_a_list_of_the_offsets()
    {
        OffsetGap[] gaps = [new(0, 2), new(4, 7), new(7, 9), new(10, 14)];
        for (long start = 0; start <= 16; start++)
        {
            for (long end = start; end <= 16; end++)
            {
                long[] offsets =
                [
                    .. Enumerable.Range((int)start, (int)(end - start)).Select(offset => (long)offset)
                        .Where(offset => !gaps.Any(gap => gap.From <= offset && offset < gap.Until)),
                ];
                Assert.Equal(offsets.Length, gaps.RecordsBetween(start, end));
                foreach (long records in new[] { 0, 1, 2, 3, 4, 5, long.MaxValue })
                {
                    long after = gaps.AfterStart(start, end, records);
                    long before = gaps.BeforeEnd(start, end, records);
                    Assert.InRange(after, start, end);
                    Assert.InRange(before, start, end);
                    Assert.Equal(offsets.Skip(int.CreateSaturating(records)), offsets.Where(offset => offset >= after));
                    Assert.Equal(offsets.TakeLast(int.CreateSaturating(records)), offsets.Where(offset => offset >= before));
                }
            }
        }
    }
}
