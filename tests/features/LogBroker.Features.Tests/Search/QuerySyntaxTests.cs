using System.Text;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Server.Search;

namespace LogBroker.Features.Tests;

/// <summary>The syntax of queries, and the errors for invalid ones.</summary>
public sealed class QuerySyntaxTests
{
    [Theory]
    [InlineData("a b AND c && d", "and(a, b, c, d)")]
    [InlineData("a or b c || not d", "or(a, and(b, c), not(d))")]
    [InlineData("not(a or b)c", "and(not(or(a, b)), c)")]
    [InlineData("not not a", "a")]
    [InlineData("\"or\" 'not' order notes", "and(or, not, order, notes)")]
    [InlineData("time* \"a b\"* *47-11* *\"a b\"* *<b>*", "and(Prefix time, Prefix a b, Substring 47-11, Substring a b, Substring <b>)")]
    [InlineData("10:30 http://a/b?c=d -5 don't level:error", "and(10:30, http://a/b?c=d, -5, don't, level:error)")]
    [InlineData("value key.id header keyboard", "and(value, key.id, header, keyboard)")]
    [InlineData("value.a[0].b:x header.trace.id:\"y z\" key:k*", "and(Value/3:x, Header/0:y z, Prefix Key/0:k)")]
    [InlineData("value.a:*x*", "Value Contains x")]
    [InlineData("(value.total>100 or key = a)b", "and(or(Value Greater 100, Key Equal a), b)")]
    [InlineData("(value.a exists) key !contains \")\" key = a:b", "and(Value Exists , Key not Contains ), Key Equal a:b)")]
    [InlineData("logged in key in use value is wrong key not found", "and(logged, in, key, in, use, value, is, wrong, key, not(found))")]
    [InlineData("value.a in-flight a|b value matches value.a:[ERROR]", "and(value.a, in-flight, a|b, value, matches, Value/1:[ERROR])")]
    [InlineData("key = 'a|b*' value.a:\"1..2\"", "and(Key Equal a|b*, Value/1:1..2)")]
    [InlineData("key between nodes value like this", "and(key, between, nodes, value, like, this)")]
    [InlineData("value.a contains a|b", "Value Contains a|b")]
    [InlineData("value.a between 1 and 2 and b", "and(Value Between 1, b)")]
    [InlineData(" \t", "")]
    public void Queries_are_parsed(string text, string expected) => Assert.Equal(expected, Show(SearchExpression.Parse(text)));

    [Theory]
    [InlineData("a ^(b or c", "not closed")]
    [InlineData("a^) b", "closes none")]
    [InlineData("a or^", "expected a word")]
    [InlineData("a not ^", "expected a word")]
    [InlineData("a (^)", "expected a word")]
    [InlineData("^and a", "put it in quotes")]
    [InlineData("a ^\"b c", "quote is not closed")]
    [InlineData("a ^total > 100", "value.total")]
    [InlineData("^total>100", "value.total")]
    [InlineData("^state = paid", "a condition begins with")]
    [InlineData("value.total > ^many", "expected a number")]
    [InlineData("(key = ^)", "something to compare with")]
    [InlineData("value.a:^ b", "expected a word")]
    [InlineData("a*^b", "a star stands")]
    [InlineData("*4711^", "one on each side")]
    [InlineData("a ^$$", "between stars")]
    [InlineData("a ^-b", "write 'not'")]
    [InlineData("^“a b”", "typographic")]
    [InlineData("^\"\\u001b[31m\"", "colour codes")]
    [InlineData("value.a ^like 'err%'", "FIELD:prefix*")]
    [InlineData("value.a ^NOT LIKE 'err%'", "!contains")]
    [InlineData("value.a ^~ err", "no patterns")]
    [InlineData("value.a ^is not null", "FIELD exists")]
    [InlineData("key ^is null", "FIELD missing")]
    [InlineData("value.a ^not contains err", "write FIELD !contains")]
    [InlineData("value.a ^not exists", "write FIELD missing")]
    [InlineData("header.a ^gt 5", "as a sign")]
    [InlineData("value.a in ^error", "a list in parentheses")]
    [InlineData("value.a.contains^(\"x\")", "no functions")]
    [InlineData("value.a = ^err*", "FIELD:prefix*")]
    [InlineData("value.a = ^a|b", "FIELD in (a, b)")]
    [InlineData("value.a:^a|b", "FIELD in (a, b)")]
    [InlineData("value.a:^[a, b]", "FIELD in (a, b)")]
    [InlineData("value.a:^(a or b)", "FIELD in (a, b)")]
    [InlineData("value.a:^[100 TO 200]", "between")]
    [InlineData("value.a:^{100 to *}", "between")]
    [InlineData("value.a:^100..200", "between")]
    [InlineData("value.a = ^100..200", "between")]
    [InlineData("value.a:^>100", "FIELD >= 100")]
    public void An_error_points_at_the_fault(string marked, string problem)
    {
        var error = Assert.Throws<SearchSyntaxException>(() => SearchExpression.Parse(marked.Replace("^", "")));
        Assert.Equal(marked.IndexOf('^'), error.Index);
        Assert.Contains(problem, error.Problem);
        Assert.StartsWith("query ", error.Message);
    }

    [Fact]
    public void Limits_are_named_and_what_is_within_them_is_accepted()
    {
        static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));
        static string ErrorOf(string text) => Assert.Throws<SearchSyntaxException>(() => SearchExpression.Parse(text)).Problem;
        Assert.Contains("at most 16384", ErrorOf(new string('(', 1_000_000)));
        Assert.Contains("at most 32", ErrorOf(new string('(', 16_000)));
        Assert.Contains("at most 1024", ErrorOf(Repeat("a ", 1_025)));
        Assert.Contains("at most 1024", ErrorOf(Repeat("a-", 1_025)));
        Assert.Contains("at most 1024", ErrorOf($"key in ({Repeat("a,", 1_024)}a)"));
        Assert.Equal("a", Show(SearchExpression.Parse(Repeat("(", 32) + "a" + Repeat(")", 32))));
        Assert.Equal("a", Show(SearchExpression.Parse(Repeat("not ", 4_000) + "a")));
        Assert.True(new TestMatcher(query: string.Join(" or ", Enumerable.Range(1, 1_024).Select(i => $"id{i}"))).Matches("id1024"));
    }

    [HeavyFact]
    public void No_text_breaks_the_parser_or_the_matcher()
    {
        string[] pieces =
        [
            "key", "value", "header", ".", "[", "]", "\"", "'", "\\", "u", " ", " ", " and ", " or ", "not ", "=", "!", ">", "1",
            "hex:", "\0", "é", "(", ")", "*", ":", "-", "台", "\ud800", "\u0301", " exists", " contains ", "a", "ß",
            " in ", ",", " between ", "..", "|", "\e", "2026-01-15",
        ];
        var random = new Random(41);
        int parsed = 0;
        for (int round = 0; round < TestEffort.HeavySeeds(30_000); round++)
        {
            string text = string.Concat(random.GetItems(pieces, 1 + random.Next(10)));
            long allocated = GC.GetAllocatedBytesForCurrentThread();
            Result<SearchPlan> plan = SearchPlan.Of(new SearchRequest { Query = text });
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - allocated, 0, 1024 * 1024);
            if (plan.IsOk)
            {
                parsed++;
                _ = new TestMatcher(query: text).Matches(text);
            }
            else
            {
                Assert.InRange(Assert.Throws<SearchSyntaxException>(() => SearchExpression.Parse(text)).Index, 0, text.Length);
            }
        }

        Assert.InRange(parsed, 3_000, int.MaxValue);
    }

    private static string Show(SearchExpression? expression) => expression switch
    {
        SearchGroup group => $"{(group.NeedsAll ? "and" : "or")}({string.Join(", ", group.Parts.Select(Show))})",
        SearchNegation negation => $"not({Show(negation.Negated)})",
        SearchComparison { Condition: var c } =>
            $"{c.Part} {(c.IsNegated ? "not " : "")}{c.Operator} {Encoding.UTF8.GetString(c.Operand.Span)}",
        SearchTerm term => (term.Kind == SearchTermKind.Words ? "" : $"{term.Kind} ")
            + (term.Field is { } field ? $"{field.Part}/{field.Path.Count}:" : "") + term.Text,
        _ => "",
    };
}
