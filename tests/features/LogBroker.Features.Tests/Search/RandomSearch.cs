using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests;

/// <summary>A record before it is written as JSON.</summary>
internal sealed record PlainRecord(string Key, string Message, int Total, string Source, bool EscapesAll)
{
    private static readonly JsonSerializerOptions Relaxed = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public byte[] Value => JsonSerializer.SerializeToUtf8Bytes(new { m = Message, t = Total }, EscapesAll ? null : Relaxed);

    /// <summary>The key, the value without its escapes, and the name and value of the header.</summary>
    public string[] Texts => [Key, $"{{\"m\":\"{Message}\",\"t\":{Total}}}", "source", Source];
}

/// <summary>Makes random records, and random queries together with a naive matcher that shares no code with the broker's.</summary>
/// <param name="random">The seeded source.</param>
/// <param name="rareWords">The number of different rare words.</param>
internal sealed partial class RandomSearch(Random random, int rareWords)
{
    private static readonly string[] Common =
    [
        "time", "Timeout", "timeouts", "müller", "MÜLLER", "mu\u0308ller", "ПРИВЕТ", "привет", "台", "北", "n", "7", "47", "ล้ม", "เหลว",
    ];

    private static readonly string[] Signs = [" ", " ", "-", ".", ":", "\n", "\"", "/", "_", ", ", "€", "", "\e[0m", "\e[1;31m"];

    public PlainRecord NextRecord() => new(Text(2).Replace("\"", ""), Text(6), random.Next(100), Text(1), random.Next(2) == 0);

    public (string Query, Func<PlainRecord, bool> Matches) NextQuery(IReadOnlyList<PlainRecord> records, int depth = 2)
    {
        int kind = depth == 0 ? -1 : random.Next(6);
        if (kind is < 0 or > 2)
        {
            return NextLeaf(records[random.Next(records.Count)]);
        }

        (string a, Func<PlainRecord, bool> first) = NextQuery(records, depth - 1);
        (string b, Func<PlainRecord, bool> second) = NextQuery(records, depth - 1);
        return kind == 0 ? ($"({a} or {b})", r => first(r) || second(r))
            : kind == 1 ? ($"({a} {b})", r => first(r) && second(r))
            : ($"({a} and not {b})", r => first(r) && !second(r));
    }

    private static string[] WordsOf(string text) =>
    [
        .. Word().Matches(text.Replace("\e[0m", " ").Replace("\e[1;31m", " ").Replace("u\u0308", "ü"))
            .Select(m => m.Value.ToUpperInvariant()),
    ];

    private static bool HasPhrase(string text, string[] phrase, bool isPrefix) =>
        $" {string.Join(' ', WordsOf(text))} ".Contains($" {string.Join(' ', phrase)}{(isPrefix ? "" : " ")}", StringComparison.Ordinal);

    [GeneratedRegex(@"[台北\p{IsThai}]|[\p{L}\p{N}-[台北\p{IsThai}]]+")]
    private static partial Regex Word();

    private (string Query, Func<PlainRecord, bool> Matches) NextLeaf(PlainRecord sample)
    {
        int start = random.Next(sample.Message.Length);
        string piece = sample.Message.Substring(start, 1 + random.Next(Math.Min(14, sample.Message.Length - start)));
        string[] words = WordsOf(sample.Message);
        string[] phrase = [.. words.Skip(random.Next(words.Length)).Take(1 + random.Next(2))];
        string quoted = SearchCondition.Quote(string.Join(' ', phrase).ToLowerInvariant());
        string[] prefix = [.. phrase[..^1], phrase[^1][..(1 + random.Next(phrase[^1].Length))]];
        return random.Next(11) switch
        {
            0 => ($"value.m:{quoted}", r => HasPhrase(r.Message, phrase, false)),
            1 => ($"\"{string.Join('-', prefix)}\"*", r => r.Texts.Any(text => HasPhrase(text, prefix, true))),
            2 => ($"value.m:*{SearchCondition.Quote(piece)}*", r => r.Message.Contains(piece, StringComparison.Ordinal)),
            3 => ($"value.t > {sample.Total}", r => r.Total > sample.Total),
            4 => ($"key = {SearchCondition.Quote(sample.Key)}", r => r.Key == sample.Key),
            5 => ($"value.m = {SearchCondition.Quote(sample.Message)}", r => r.Message == sample.Message),
            6 => ($"header.source:{quoted}", r => HasPhrase(r.Source, phrase, false)),
            7 => ($"key in (w1, {SearchCondition.Quote(sample.Key)})", r => r.Key == "w1" || r.Key == sample.Key),
            8 => ($"value.t between {sample.Total} and {sample.Total + 9}", r => r.Total >= sample.Total && r.Total <= sample.Total + 9),
            _ => (quoted, r => r.Texts.Any(text => HasPhrase(text, phrase, false))),
        };
    }

    private string Text(int wordsMax)
    {
        var text = new StringBuilder();
        for (int left = random.Next(wordsMax); left >= 0; left--)
        {
            text.Append(random.Next(2) == 0 ? Common[random.Next(Common.Length)] : $"w{random.Next(rareWords)}");
            text.Append(left == 0 ? "" : Signs[random.Next(Signs.Length)]);
        }

        return text.ToString();
    }
}
