using System.Text.RegularExpressions;
using LogBroker.Server.Kafka;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Expressions of RE2 find the same names in the syntax of .NET.</summary>
public sealed class Re2PatternTests
{
    [Theory]
    [InlineData("orders-.*", "orders-eu", "order")]
    [InlineData(@"(?P<kind>orders|payments)-\d+", "payments-7", "payments-x")]
    [InlineData(@"\Qa.b+\E.*", "a.b+c", "axb+c")]
    [InlineData("[[:alpha:]_]+", "a_b", "a1")]
    [InlineData("[]a]+", "a]a", "b")]
    [InlineData("[^]a]+", "bc", "b]")]
    [InlineData("[a-z-[b]+", "a[-b", "A")]
    [InlineData(@"\pL+", "abc", "a1")]
    [InlineData(@"\x{61}+", "aa", "b")]
    [InlineData("(?i)ORDERS", "orders", "orderz")]
    [InlineData("(?U)a+(?U:b+)", "aabb", "ab1")]
    [InlineData("^(a|b)$", "a", "ab")]
    public void A_translated_expression_matches_the_same_names(string re2, string match, string other)
    {
        Assert.True(Re2Pattern.TryTranslate(re2, out string dotNet, out string problem), problem);
        var regex = new Regex($@"\A(?:{dotNet})\z", RegexOptions.NonBacktracking);
        Assert.Matches(regex, match);
        Assert.DoesNotMatch(regex, other);
    }

    [Theory]
    [InlineData("(?=a)b", "(?=a")]
    [InlineData("(?<!a)b", "(?<!")]
    [InlineData("(?>a)b", "(?>a")]
    [InlineData("(?#note)b", "(?#n")]
    [InlineData(@"a\Z", @"\Z")]
    [InlineData(@"\k<a>", @"\k")]
    [InlineData(@"a\", "backslash")]
    [InlineData(@"\x{110000}", "hex digits")]
    [InlineData("[[:odd:]]", "[:odd:]")]
    public void Syntax_that_RE2_lacks_is_named_in_the_error(string re2, string problem)
    {
        Assert.False(Re2Pattern.TryTranslate(re2, out _, out string reported));
        Assert.Contains(problem, reported, StringComparison.Ordinal);
    }
}
