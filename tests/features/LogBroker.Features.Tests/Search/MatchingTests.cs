using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using LogBroker.Protocol;
using LogBroker.Server.Search;
using static LogBroker.Features.Tests.TestMatcher;

namespace LogBroker.Features.Tests;

/// <summary>Which records match: the rules of docs/guides/search.md.</summary>
public sealed class MatchingTests
{
    private const string Order =
        """
        { "id": 9007199254740993, "total": 4.711e3, "price": "12.50", "paid": true, "note": null, "a.b": 1, "na\u006De": "Zo\u00EB",
          "skip": {"id": 1, "x": "}]\"\\", "y": [[{}]]}, "items": [{"sku": "a", "n": 1}, {"sku": "b", "n": 0}], "tags": ["x", "y"],
          "grid": [[1, 2], [3]], "none": [], "twice": 1, "twice": 2, "path": "C:\\new" }
        """;

    [Theory]
    [InlineData("b", "abc", true)]
    [InlineData("B", "abc", false)]
    [InlineData("a.c", "abc", false)]
    [InlineData("台北", """{"city":"\u53f0\u5317"}""", true)] // as Python's json.dumps writes it
    [InlineData("a台北", """{"city":"a台\u5317"}""", true)]
    [InlineData("😀", """{"a":"\uD83D\ude00"}""", true)]
    [InlineData("+01:00", """{"at":"08:00\u002B01:00"}""", true)] // System.Text.Json
    [InlineData("/a/b", """{"url":"\/a\/b"}""", true)] // PHP
    [InlineData("\"id\":7", """{"inner":"{\"id\":7}"}""", true)]
    [InlineData("\\u53f0", """{"city":"\u53f0"}""", true)]
    [InlineData("é", """{"a":"\\u00e9"}""", false)]
    [InlineData("é", """\u00e \u \""", false)]
    public void Text_is_found_as_it_is_and_escaped(string text, string value, bool expected) =>
        Assert.Equal(expected, new TestMatcher(text).Matches(value));

    [Theory]
    [InlineData("refund", "a long value with more than one vector before the ReFUND", true)]
    [InlineData("MÜLLER", "Herr müller", true)]
    [InlineData("müller", """{"n":"M\u00DCLLER"}""", true)]
    [InlineData("οδός", "ΟΔΌΣ", true)]
    [InlineData("ⱥⱥⱥ", "ȺȺȺ", true)]
    [InlineData("istanbul", "İstanbul", true)]
    [InlineData("İSTANBUL", "istanbul", true)]
    [InlineData("diyarbakır", "DİYARBAKIR", true)]
    [InlineData("IŞIK", "ışık", true)]
    [InlineData("izmir", """{"city":"\u0130zmir"}""", true)]
    [InlineData("[", "{", false)]
    [InlineData("muller", "müller", false)]
    public void Case_can_be_ignored(string text, string value, bool expected) =>
        Assert.Equal(expected, new TestMatcher(text, ignoresCase: true).Matches(value));

    [Fact]
    public void The_fast_paths_for_upper_case_agree_with_the_simple_implementation()
    {
        Rune[] runes = [.. Enumerable.Range(0, 0x11000).Where(Rune.IsValid).Select(code => new Rune(code))];
        byte[] text = Bytes(string.Concat(runes))!;
        byte[] upper = UpperCase.Of(text, new byte[UpperCase.BytesMax(text.Length)]).ToArray();
        Assert.Equal(string.Concat(runes.Select(UpperCase.Of)), Encoding.UTF8.GetString(upper));
    }

    [Fact]
    public void Text_is_found_in_every_part_and_not_across_parts()
    {
        var matcher = new TestMatcher("ab");
        Assert.True(matcher.Matches(Bytes("ab"), null));
        Assert.True(matcher.Matches(null, [0xFF, 0xC3, .. "ab"u8, 0x80]));
        Assert.True(matcher.Matches(null, null, new("x", Bytes("y")), new("tab", Bytes(null))));
        Assert.True(matcher.Matches(null, null, new RecordHeader("x", Bytes("lab"))));
        Assert.False(matcher.Matches(Bytes("a"), new byte[49])); // the length 49 is written as 'b'
        Assert.True(new TestMatcher("É", ignoresCase: true).Matches(null, [0xE2, .. "é"u8, 0xC3]));
    }

    [Theory]
    [InlineData("value.id = 9007199254740993", true)]
    [InlineData("value.id = 9007199254740992", false)] // the same double
    [InlineData("value.id > 9007199254740992", true)]
    [InlineData("value.id = 1", false)]
    [InlineData("value.total = 4711", true)]
    [InlineData("value.total = \"4711.00\"", true)]
    [InlineData("value.total >= 4711 and value.total <= 4711", true)]
    [InlineData("value.total < 4711", false)]
    [InlineData("value.price > 12.4", true)]
    [InlineData("value.price = 12.50", true)]
    [InlineData("value.price = 12.5", false)]
    [InlineData("value.paid = true and value.note = null and value.note exists", true)]
    [InlineData("value.paid > 0", false)]
    [InlineData("value.name = Zoë and value.name contains ë", true)]
    [InlineData("value.name = zoë", false)]
    [InlineData("value.\"a.b\" = 1 and value.a.b missing", true)]
    [InlineData("value.other != 1 and value.other !contains 1", true)]
    [InlineData("value.items.sku = b and value.items[*].sku = a and value.items[1].n = 0", true)]
    [InlineData("value.items[0].sku = b", false)]
    [InlineData("value.items.1.sku = b and value.grid.1.0 = 3 and value.tags.0 = x", true)]
    [InlineData("value.items.0.sku = b", false)]
    [InlineData("value.items[2] exists", false)]
    [InlineData("value.tags = y and value.tags != z", true)]
    [InlineData("value.tags != y", false)]
    [InlineData("value.grid[1][0] = 3 and value.grid[*] = 2", true)]
    [InlineData("value.none exists and value.none = [] and value.none[*] missing", true)]
    [InlineData("value.twice = 1 and value.twice = 2", true)]
    [InlineData("value.skip contains [[", true)]
    [InlineData("value.path = 'C:\\new' and value.skip.x = '}]\"\\'", true)]
    public void Fields_of_JSON_are_compared(string where, bool expected) =>
        Assert.Equal(expected, new TestMatcher(where: where).Matches(Order));

    [Theory]
    [InlineData("value.a = 1", "\uFEFF{\"a\":1}", true)]
    [InlineData("value.a = 1", "\0\0\0\0\u0007{\"a\":1}", true)]
    [InlineData("value.a = 1", "{\"x\":NaN,\"a\":1,\"cut", true)]
    [InlineData("value.a = 1", "[INFO] a 1", false)]
    [InlineData("value.a = 1", "{'a':1}", false)]
    [InlineData("value.a.0 = 5 and value.a.2026 = 6", """{"a":[{"0":5},{"2026":6}]}""", true)]
    [InlineData("value.a != 1", null, true)]
    [InlineData("value.a = 42", "{\"a\":\"\\u00342\"}", true)]
    [InlineData("value.a = 0", "{\"a\":-0.0e7}", true)]
    [InlineData("value.a < -0.001", "{\"a\":-1E-2}", true)]
    [InlineData("value.a > 1e400", "{\"a\":1e99999999999999999999}", true)]
    [InlineData("value missing", null, true)]
    [InlineData("value missing", "", false)]
    [InlineData("value = \"\"", "", true)]
    [InlineData("value = \"\"", null, false)]
    [InlineData("value = abc", "\"abc\"", true)]
    [InlineData("value = 7", "007", false)]
    [InlineData("value >= 7", " 007\r\n", true)]
    [InlineData("value > 1", "7 apples", false)]
    [InlineData("value contains hex:0041", "x\0A", true)]
    public void Values_of_any_kind_are_compared(string where, string? value, bool expected) =>
        Assert.Equal(expected, new TestMatcher(where: where).Matches(value));

    [Theory]
    [InlineData("header.a = 1 and header.a = 2 and header.a > 1", true)]
    [InlineData("header.a != 2", false)]
    [InlineData("header.A exists", false)]
    [InlineData("header.empty exists and header.empty != \"\" and header.b missing", true)]
    [InlineData("key.id = K1 and key contains ID", true)]
    [InlineData("key.ID = k1", false)]
    public void Keys_and_headers_are_compared_and_their_names_stay_exact(string where, bool expected) => Assert.Equal(
        expected,
        new TestMatcher(where: where, ignoresCase: true)
            .Matches(Bytes("{\"id\":\"k1\"}"), null, new("a", Bytes("1")), new("a", Bytes("2")), new("empty", Bytes(null))));

    [Fact]
    public void Every_serialized_field_is_found_and_truncated_JSON_does_not_throw()
    {
        var random = new Random(1);
        for (int round = 0; round < TestEffort.Seeds(100); round++)
        {
            var conditions = new List<string>();
            byte[] json = JsonSerializer.SerializeToUtf8Bytes(Any(random, "value", 0, conditions), new JsonSerializerOptions
            {
                Encoder = round % 2 == 0 ? JavaScriptEncoder.Default : JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
                WriteIndented = round % 3 == 0,
            });
            foreach (string where in conditions)
            {
                var matcher = new TestMatcher(where: where);
                Assert.True(matcher.Matches(null, json), where);
                Assert.False(new TestMatcher(where: where.Replace(" = ", " != ")).Matches(null, json), where);
                _ = matcher.Matches(null, json[..random.Next(json.Length)]);
            }
        }
    }

    [Fact]
    public void A_megabyte_of_brackets_does_not_use_up_the_stack() =>
        Assert.False(new TestMatcher(where: "value.a[*].b > 1").Matches("{\"a\":" + new string('[', 1_000_000)));

    [Fact]
    public void A_batch_that_decompresses_to_many_matches_is_returned_in_parts()
    {
        using var builder = new BatchBuilder(Limits.BatchBytesMax, CompressionCodec.Lz4);
        byte[] value = new byte[1_000_000];
        for (int i = 0; i < 10; i++)
        {
            Assert.True(builder.TryAppend(0, Bytes("k"), value));
        }

        byte[] batch = builder.Finish().ToArray();
        using BatchFilter first = new TestMatcher("k").Scan(batch);
        using BatchFilter second = new TestMatcher("k").Scan(batch, first.Next.Value);
        Assert.Equal((8, 8, 0), (first.Next.Value, new RecordBatch(first.Kept.Span).RecordsCount, first.Bytes));
        Assert.Equal((10, 2, batch.Length), (second.Next.Value, new RecordBatch(second.Kept.Span).RecordsCount, second.Bytes));
    }

    [Theory]
    [InlineData("zoë", "value.items.n >= 1 and value.total = 4711 and header.h exists", true)]
    [InlineData("", "value.id > 1 and value.name = Zoë", false)]
    public void Nothing_is_allocated_per_record(string text, string where, bool ignoresCase)
    {
        const int Records = 500;
        using var builder = new BatchBuilder(Limits.BatchBytesMax);
        for (int i = 0; i < Records; i++)
        {
            Assert.True(builder.TryAppend(0, Bytes("k"), Bytes(i % 2 == 0 ? Order : "[INFO] zoë 4711"), [new("h", Bytes("v"))]));
        }

        byte[] batch = builder.Finish().ToArray();
        var matcher = new TestMatcher(text, where, ignoresCase);
        long fewest = Enumerable.Range(0, 4).Min(_ =>
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            using BatchFilter filter = matcher.Scan(batch);
            long bytes = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.Equal(Records / 2, new RecordBatch(filter.Kept.Span).RecordsCount);
            return bytes;
        });
        Assert.InRange(fewest, 0, Records);
    }

    /// <summary>Some JSON, and a condition that holds for each of its strings and numbers.</summary>
    private static JsonNode Any(Random random, string path, int depth, List<string> conditions)
    {
        string Text() =>
            string.Concat(random.GetItems(["a", "bcdefgh", "\"", "\\", "{", "]", ",", "é", "😀", "\n", "+", "u"], random.Next(7)));
        switch (depth == 0 ? 0 : random.Next(depth < 3 ? 0 : 2, 4))
        {
            case 0:
                return new JsonObject(Enumerable.Range(0, random.Next(5)).Select(i => Text() + i).Select(name =>
                    KeyValuePair.Create(name, (JsonNode?)Any(random, $"{path}.{SearchCondition.Quote(name)}", depth + 1, conditions))));
            case 1:
                return new JsonArray(
                    [.. Enumerable.Range(0, random.Next(4)).Select(i => Any(random, $"{path}[{i}]", depth + 1, conditions))]);
            case 2:
                string text = Text();
                conditions.Add($"{path} = {SearchCondition.Quote(text)}");
                return text;
            default:
                int digits = random.Next(-99_999, 99_999);
                int exponent = random.Next(-8, 8);
                conditions.Add($"{path} = {digits}e{exponent}");
                return decimal.Parse($"{digits}e{exponent}", System.Globalization.NumberStyles.Float);
        }
    }
}
