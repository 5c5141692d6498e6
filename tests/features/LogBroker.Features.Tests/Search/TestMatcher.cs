using System.Text;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Server.Search;

namespace LogBroker.Features.Tests;

/// <summary>Runs the broker's search filter on record batches, without a broker.</summary>
internal sealed class TestMatcher(string text = "", string where = "", bool ignoresCase = false, string query = "")
{
    private readonly IRecordMatcher _matcher =
        SearchPlan.Of(new SearchRequest { Text = text, Where = { where }, IgnoreCase = ignoresCase, Query = query }).Value.Matcher;

    public static byte[]? Bytes(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);

    public bool Matches(byte[]? key, byte[]? value, params RecordHeader[] headers)
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        Assert.True(builder.TryAppend(0, key, value, headers));
        using BatchFilter filter = Scan(builder.Finish().Span);
        return !filter.Kept.IsEmpty;
    }

    public bool Matches(string? value) => Matches(null, Bytes(value));

    public BatchFilter Scan(ReadOnlySpan<byte> batches, long from = 0)
    {
        var filter = new BatchFilter(_matcher, new(new Offset(from), new Offset(long.MaxValue), 0, long.MaxValue), static () => true);
        Assert.Null(filter.Look(batches));
        return filter;
    }
}
