using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Features.Tests;

/// <summary>The syntax of conditions, and the errors for invalid ones.</summary>
public sealed class ConditionSyntaxTests
{
    [Theory]
    [InlineData("key=a", "Key Equal a")]
    [InlineData("  KEY == a=b  ", "Key Equal a=b")]
    [InlineData("value.id==507566268", "Value/id Equal 507566268")]
    [InlineData("value.a.b[2].c[*].d[] >= -1.5e3", "Value/a/b/2/c/*/d/* GreaterOrEqual -1.5e3")]
    [InlineData("value.\"a.b c\"['d']<0", "Value/a.b c/d Less 0")]
    [InlineData("value[0]!=\"\"", "Value/0 not Equal ")]
    [InlineData("header.trace.id contains 'C:\\new'", "Header(trace.id) Contains C:\\new")]
    [InlineData("headers.\"a b\" !contains \"\\u00e9\\n\\\"\"", "Header(a b) not Contains é\n\"")]
    [InlineData("key = hex:4142 && key = 'hex:41' AND value missing", "Key Equal AB; Key Equal hex:41; Value not Exists ")]
    [InlineData("value.größe exists and value = and", "Value/größe Exists ; Value Equal and")]
    [InlineData("key = a|b* and value.a not between 1 and 2 and key in (a)", "Key Equal a|b*; Value/a not Between 1; Key In ")]
    [InlineData(" ", "")]
    public void Conditions_are_parsed(string text, string expected) =>
        Assert.Equal(expected, string.Join("; ", SearchCondition.Parse(text).Select(c =>
            c.Part + (c.Part == SearchPart.Header ? $"({c.HeaderName})" : "")
            + string.Concat(c.Path.Select(step => "/" + (step.Name ?? step.Index?.ToString() ?? "*")))
            + $" {(c.IsNegated ? "not " : "")}{c.Operator} {Encoding.UTF8.GetString(c.Operand.Span)}")));

    [Theory]
    [InlineData("^total > 5", "such as value.total")]
    [InlineData("^$.user.id = 5", "such as value.user.id")]
    [InlineData("key^", "expected =, !=, contains")]
    [InlineData("key ^=> 5", "expected =, !=, contains")]
    [InlineData("key ^like a", "expected =, !=, contains")]
    [InlineData("key = ^", "for empty text")]
    [InlineData("key = a ^b", "in quotes")]
    [InlineData("key = a ^or key = b", "no 'or'")]
    [InlineData("key = a and^", "expected key, value")]
    [InlineData("key = ^\"a", "not closed")]
    [InlineData("key = \"C:^\\dir\"", "invalid JSON escape")]
    [InlineData("key = \"^\\u12\"", "invalid JSON escape")]
    [InlineData("key = ^\u201Ca\u201D", "typographic")]
    [InlineData("key = hex:^abc", "pairs of hex digits")]
    [InlineData("header^ = a", "header's name")]
    [InlineData("value.^ = a", "expected a name")]
    [InlineData("value.a[^-1] = a", "index from 0")]
    [InlineData("value.a[1^ = a", "expected ]")]
    [InlineData("value.a > ^1,5", "expected a number")]
    [InlineData("value.a > ^2026-02-30", "or a time")]
    [InlineData("value.a > 2026-02-14^ 08:30", "write a T")]
    [InlineData("value.a in ^1, 2", "a list in parentheses")]
    [InlineData("value.a in (1 ^2)", "expected a comma")]
    [InlineData("value.a in (^)", "something to compare with")]
    [InlineData("value.a between 1 ^to 2", "expected 'and'")]
    [InlineData("value.a between 2 and ^1", "the lower one comes first")]
    [InlineData("value.a between 1 and ^2026-01-01", "two numbers or two times")]
    [InlineData("value.a ^is null", "FIELD missing")]
    public void An_error_points_at_the_fault(string marked, string problem)
    {
        var error = Assert.Throws<SearchSyntaxException>(() => SearchCondition.Parse(marked.Replace("^", "")));
        Assert.Equal(marked.IndexOf('^'), error.Index);
        Assert.Contains(problem, error.Problem);
    }

    [Fact]
    public void Any_text_can_be_quoted_and_no_text_breaks_the_parser()
    {
        string[] pieces =
            ["key", "value", "header", ".", "[", "]", "\"", "'", "\\", "u", " ", "and", "=", "!", ">", "1", "hex:", "\0", "é"];
        var random = new Random(1);
        for (int round = 0; round < 1_000; round++)
        {
            string text = string.Concat(random.GetItems(pieces, random.Next(8)));
            Assert.Equal(Encoding.UTF8.GetBytes(text), SearchCondition.Parse("key = " + SearchCondition.Quote(text))[0].Operand.ToArray());
            Assert.True(Record.Exception(() => SearchCondition.Parse("value" + text)) is null or SearchSyntaxException, text);
        }
    }

    [Fact]
    public void Limits_are_named()
    {
        string deep = "value" + string.Concat(Enumerable.Repeat(".a", 65)) + " exists";
        Assert.Contains("at most 64", Assert.Throws<SearchSyntaxException>(() => SearchCondition.Parse(deep)).Message);
        Assert.Contains("at most 16384", Assert.Throws<SearchSyntaxException>(() => SearchCondition.Parse(new('x', 20_000))).Message);
    }
}
