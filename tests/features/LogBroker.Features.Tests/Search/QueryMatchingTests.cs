using System.Collections;
using System.Text;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Server.Search;
using static LogBroker.Features.Tests.TestMatcher;

namespace LogBroker.Features.Tests;

/// <summary>Which records a query matches, and which words it requires of the index. Rules: docs/internals/search.md.</summary>
public sealed class QueryMatchingTests
{
    [Theory]
    [InlineData("timeout payment", "Payment: TIMEOUT", true)]
    [InlineData("timeout", "timeouts", false)]
    [InlineData("out", "timeout out_of_stock", true)]
    [InlineData("time*", "a Timeout", true)]
    [InlineData("time*", "runtime", false)]
    [InlineData("*time*", "runtime", true)]
    [InlineData("*TIME*", "runtime", false)]
    [InlineData("\"connection reset\"", "connection, -- reset", true)]
    [InlineData("\"connection reset\"", "connection was reset", false)]
    [InlineData("\"a a b\"", "a a a b", true)]
    [InlineData("A-4711", "a 4711", true)]
    [InlineData("A-4711", "BA-4711", false)]
    [InlineData("state=paid", """{"state": "paid"}""", true)]
    [InlineData("b", """ "a\nb" """, true)]
    [InlineData("nb", """ "a\nb" """, false)]
    [InlineData("müller", """ "M\u00dcLLER" """, true)]
    [InlineData("istanbul", "İSTANBUL", true)]
    [InlineData("北市", "台北市", true)]
    [InlineData("台市", "台北市", false)]
    [InlineData("101", "台北101", true)]
    [InlineData("cafe", "cafe\u0301", false)]
    [InlineData("café", "CAFE\u0301", true)]
    [InlineData("cafe\u0301", "café", true)]
    [InlineData("café", """ "cafe\u0301" """, true)]
    [InlineData("việt", "vie\u0302\u0323t", true)]
    [InlineData("istanbul", "I\u0307stanbul", true)]
    [InlineData("한글", "\u1112\u1161\u11ab\u1100\u1173\u11af.txt", true)]
    [InlineData("ガス", "カ\u3099ス", true)]
    [InlineData("ล้มเหลว", "การชำระเงินล้มเหลวกรุณาลองใหม่", true)]
    [InlineData("ลมเหลว", "การชำระเงินล้มเหลว", false)]
    [InlineData("\"error no\"", "\e[1;31mERROR\e(B\e[m no disk", true)]
    [InlineData("value.log:error", """{"log": "\u001b[38;5;196mERROR\u001b[0m"}""", true)]
    [InlineData("0m", "ERROR\e[0m", false)]
    [InlineData("*[0m*", "ERROR\e[0m", true)]
    [InlineData("value.a in (x, 'y z', 4.2e1)", """{"a": 42}""", true)]
    [InlineData("value.a in [x,y]", """{"a": "xy"}""", false)]
    [InlineData("value.a not in (x, y)", """{"a": "y"}""", false)]
    [InlineData("value.a not in (x, y)", "{}", true)]
    [InlineData("value.a between 100 and 200", """{"a": 200}""", true)]
    [InlineData("value.a between 100 and 200", """{"a": [50, 300]}""", false)]
    [InlineData("value.a not between 100 and 200", """{"a": 99.9}""", true)]
    [InlineData("value.a > 2026-01-15", """{"a": "2026-01-15T00:00:00.000000001Z"}""", true)]
    [InlineData("value.a > 2026-01-15", """{"a": "2026-01-15T00:30:00\u002B01:00"}""", false)]
    [InlineData("value.a < 2026-01-15T08:30-0130", """{"a": "2026-01-15 09:59:59,5"}""", true)]
    [InlineData("value.a < 2026-01-15", """{"a": 5}""", false)]
    [InlineData("value.a = 2026-01-15T09:30+01", """{"a": "2026-01-15T08:30:00.000Z"}""", true)]
    [InlineData("value.a between 2026-01-01 and '2026-01-15 00:00'", """{"a": "2026-01-15"}""", true)]
    [InlineData("ok", "\u2714\ufe0fok", true)]
    [InlineData("value.a:x", """{"a": {"b": ["y x"]}}""", true)]
    [InlineData("value.a:x", """{"a": "y", "b": "x"}""", false)]
    [InlineData("value.id:42", """{"id": 42}""", true)]
    [InlineData("key:x", "x", false)]
    [InlineData("not x", "y", true)]
    [InlineData("not (x or value.a exists)", """{"a": 1}""", false)]
    public void A_query_matches_by_words(string query, string value, bool matches) =>
        Assert.Equal(matches, new TestMatcher(query: query).Matches(value));

    [Fact]
    public void I3_Key_value_and_headers_are_tokenized_separately_and_framing_bytes_do_not_match()
    {
        // A value of 24 bytes has the length byte '0'.
        byte[] value = Bytes("b".PadRight(24))!;
        bool Matches(string query) => new TestMatcher(query: query).Matches(Bytes("a"), value, new RecordHeader("c", Bytes("d")));
        Assert.True(Matches("a b c d header.c:d"));
        Assert.False(Matches("a-b or b-c or c-d or 0b or header.d:c"));
    }

    [Fact]
    public void Random_queries_match_what_a_naive_matcher_does()
    {
        var search = new RandomSearch(new Random(1), rareWords: 6);
        PlainRecord[] records = [.. Enumerable.Range(0, 40).Select(_ => search.NextRecord())];
        int matches = 0;
        for (int round = 0; round < TestEffort.Seeds(1_500); round++)
        {
            (string query, Func<PlainRecord, bool> naive) = search.NextQuery(records);
            var matcher = new TestMatcher(query: query);
            foreach (PlainRecord record in records)
            {
                bool isMatch = matcher.Matches(Bytes(record.Key), record.Value, new RecordHeader("source", Bytes(record.Source)));
                Assert.True(isMatch == naive(record), $"{query} gives {isMatch} for {record}");
                matches += isMatch ? 1 : 0;
            }
        }

        Assert.InRange(matches, 3_000, int.MaxValue);
    }

    /// <summary>The values are damaged JSON with broken escapes and invalid UTF-8, and the searches are pieces of them.</summary>
    [HeavyFact]
    public void I5_A_record_that_matches_has_every_required_word()
    {
        byte[][] pieces =
        [
            .. """ |"|\|\n|\u0041|\u53f0|\"|{|}|[|,|:|-|.|a|b|ı|é|台|1|e|n""".Split('|').Select(Encoding.UTF8.GetBytes),
            .. "\e[1m|\e|\\u001b[0;3m|m|\u0301|\\u0307|I|ล|\u0e49|\u1112|\u1161|か|\u3099".Split('|').Select(Encoding.UTF8.GetBytes),
            [0xC3], [0x80], [0],
        ];
        var random = new Random(5);
        int checkedMatches = 0;
        for (int round = 0; round < TestEffort.HeavySeeds(40_000); round++)
        {
            byte[] body = [.. random.GetItems(pieces, 1 + random.Next(8)).SelectMany(piece => piece)];
            byte[] value =
                random.Next(3) switch { 0 => body, 1 => [.. "{\"a\":"u8, .. body], _ => [.. "{\"a\":\""u8, .. body, .. "\"}"u8] };
            string whole = Encoding.UTF8.GetString(random.Next(2) == 0 ? body : JsonEscapes.Unescape(body, new byte[body.Length]));
            string text = SearchCondition.Quote(random.Next(2) == 0 ? whole : whole[random.Next(whole.Length)..]);
            string query = string.Format(
                random.GetItems(["{0}", "{0}*", "*{0}*", "value.a:{0}", "value.a:*{0}*", "value = {0}", "value.a = {0}"], 1)[0], text);
            bool ignoresCase = random.Next(2) == 0;
            if (SearchPlan.Of(new SearchRequest { Query = query, IgnoreCase = ignoresCase }) is { IsOk: true, Value.Words: { } filter }
                && new TestMatcher(query: query, ignoresCase: ignoresCase).Matches(null, value))
            {
                var hashes = new HashSet<uint>();
                WordHashes.AddAll(value, hash => hashes.Add(hash));
                BitArray blocks = filter.Apply(hash => new BitArray(1, hashes.Contains(hash)), static _ => new BitArray(1));
                Assert.True(blocks[0], $"{query} in {Convert.ToHexString(value)}");
                checkedMatches++;
            }
        }

        Assert.InRange(checkedMatches, 3_000, int.MaxValue);
    }

    /// <summary>Users have index files of this tokenizer version. If the entries change, raise the version.</summary>
    [Fact]
    public void I2_The_entries_of_a_text_change_only_with_the_version()
    {
        var hashes = new List<uint>();
        WordHashes.AddAll("\e[31mError\e[0m 10.3.87.26 re\u0301sume\u0301 ล้ม 台北 a\\nb İ 1.5"u8, hashes.Add);
        uint checksum = Crc32C.Compute(Encoding.ASCII.GetBytes(string.Join(' ', hashes.Order())));
        Assert.Equal((2, 3_512_812_310u), (WordHashes.Version / 1000, checksum));
    }

    [Fact]
    public void Matching_words_allocates_nothing_per_record()
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        for (int i = 0; i < 5_000; i++)
        {
            Assert.True(builder.TryAppend(0, Bytes("key"), Bytes("""{"a": "timeouts\nof mu\u0308ller\u001b[0m"}"""), []));
        }

        ReadOnlySpan<byte> batch = builder.Finish().Span;
        var matcher = new TestMatcher(query: "timeout or value.a:\"müller of\" or not müll* or value.a > 2026-01-15");

        // An allocation per record shows in every pass. One-time allocations of the runtime and the shared pools do not.
        long fewestBytes = long.MaxValue;
        for (int pass = 0; pass < 4; pass++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            using BatchFilter filter = matcher.Scan(batch);
            fewestBytes = Math.Min(fewestBytes, GC.GetAllocatedBytesForCurrentThread() - before);
            Assert.Equal((5_000, true), (filter.Records, filter.Kept.IsEmpty));
        }

        Assert.InRange(fewestBytes, 0, 1_000);
    }
}
