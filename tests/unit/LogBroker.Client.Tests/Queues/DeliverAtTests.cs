using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

public sealed class DeliverAtTests
{
    [Fact]
    public void DeliverAt_is_one_header_rounded_up_in_any_order_of_initializers()
    {
        DateTimeOffset at = DateTimeOffset.FromUnixTimeMilliseconds(1_800_000_000_000).AddTicks(1);
        RecordHeader[] own = [new("deliver-at", "5"u8.ToArray()), new("a", "b"u8.ToArray())];
        var record = new ProducerRecord { DeliverAt = at, Headers = own };
        Assert.All(
            [record, record.Copy(), new ProducerRecord { Headers = own, DeliverAt = at }],
            r => Assert.Equal((at, "a=b deliver-at=1800000000001"), (r.DeliverAt, TextOf(r))));
        Assert.Equal("a=b", TextOf(record with { DeliverAt = null }));
        Assert.Same(own, new ProducerRecord { Headers = own, DeliverAt = null }.Headers);
    }

    [Fact]
    public void A_time_of_1972_is_not_sent_as_a_number_that_counts_as_seconds() =>
        Assert.Equal("deliver-at=0", TextOf(new ProducerRecord { DeliverAt = DateTimeOffset.UnixEpoch.AddYears(2) }));

    [Fact]
    public void The_two_times_are_set_and_removed_independently()
    {
        var at = DateTimeOffset.FromUnixTimeMilliseconds(1_800_000_000_000);
        RecordHeader[] own = [new("deliver-at", "0"u8.ToArray()), new("expires-at", "never"u8.ToArray())];
        var expiring = new ProducerRecord { ExpiresAt = at.AddSeconds(1), Headers = own };
        Assert.Equal("deliver-at=0 expires-at=1800000001000", TextOf(expiring with { DeliverAt = null }));

        ProducerRecord both = (expiring with { DeliverAt = at }).Copy();
        Assert.Equal((at, at.AddSeconds(1)), (both.DeliverAt, both.ExpiresAt));
        Assert.Equal("deliver-at=1800000000000 expires-at=1800000001000", TextOf(both));
        Assert.Equal("deliver-at=1800000000000", TextOf(both with { ExpiresAt = null }));
        Assert.Equal("expires-at=1800000001000", TextOf(both with { DeliverAt = null }));
    }

    [Theory]
    [InlineData("2030-01-31T09:00:00Z", 0)]
    [InlineData("2030-01-31T10:00:00+01:00", 0)]
    [InlineData("2030-01-31T03:30-0530", 0)]
    [InlineData("2030-01-31 09:00:00.250000+00:00", 250)] // Python's str()
    [InlineData("2030-01-31 11:00:00+02", 0)] // PostgreSQL
    [InlineData("2030-01-31T09:00:00.000000901Z", 1)] // Go and Java
    [InlineData("2030-01-31t09:00:00,5z\n", 500)]
    [InlineData("2030-01-31T09:00:00", null)]
    [InlineData("2030-01-31", null)]
    [InlineData("2030-02-30T09:00:00Z", null)]
    [InlineData("1/2/2030 09:00 +01:00", null)]
    public void A_date_is_read_only_as_ISO_8601_with_an_offset(string text, int? msAfterNine)
    {
        long? expected = new DateTimeOffset(2030, 1, 31, 9, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds() + msAfterNine;
        Assert.Equal(expected, DeliverAtHeader.TryParse(Encoding.UTF8.GetBytes(text), out long ms) ? ms : null);
    }

    private static string TextOf(ProducerRecord record) =>
        string.Join(' ', record.Headers!.Select(h => $"{h.Key}={Encoding.UTF8.GetString(h.Value!.Value.Span)}"));
}
