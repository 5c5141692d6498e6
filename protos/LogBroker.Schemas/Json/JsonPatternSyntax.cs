using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace LogBroker.Schemas;

/// <summary>Rewrites the parts of a pattern that ECMA-262 or Java has, and that .NET spells in another way or refuses.</summary>
internal static partial class JsonPatternSyntax
{
    /// <summary>The long names of the general categories, from Unicode's PropertyValueAliases.txt, and the short ones.</summary>
    private static readonly Dictionary<string, string> Categories = """
        Letter=L Uppercase_Letter=Lu Lowercase_Letter=Ll Titlecase_Letter=Lt Modifier_Letter=Lm Other_Letter=Lo
        Mark=M Combining_Mark=M Nonspacing_Mark=Mn Spacing_Mark=Mc Enclosing_Mark=Me
        Number=N Decimal_Number=Nd digit=Nd Letter_Number=Nl Other_Number=No
        Punctuation=P punct=P Connector_Punctuation=Pc Dash_Punctuation=Pd Open_Punctuation=Ps Close_Punctuation=Pe
        Initial_Punctuation=Pi Final_Punctuation=Pf Other_Punctuation=Po
        Symbol=S Math_Symbol=Sm Currency_Symbol=Sc Modifier_Symbol=Sk Other_Symbol=So
        Separator=Z Space_Separator=Zs Line_Separator=Zl Paragraph_Separator=Zp
        Other=C Control=Cc cntrl=Cc Format=Cf Surrogate=Cs Private_Use=Co Unassigned=Cn
        """.Split(' ', '\n').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);

    public static string ToDotNet(string pattern)
    {
        var text = new StringBuilder();
        bool isInClass = false;
        foreach (Match token in Token().Matches(pattern))
        {
            text.Append(token.Value switch
            {
                "[^]" when !isInClass => @"[\s\S]",
                ['\\', 'p' or 'P', '{', .. var name, '}'] => Property(name, isNegated: token.Value[1] == 'P', isInClass) ?? token.Value,
                ['\\', 'u' or 'x', '{', .. var hex, '}'] => CodePoint(hex, isInClass) ?? token.Value,
                @"\_" => "_",
                var other => other,
            });
            isInClass = token.Value == "[" || (isInClass && token.Value is not ("]" or "[^]"));
        }

        return text.ToString();
    }

    [GeneratedRegex(@"\\[pP]\{[\w=]+\}|\\[ux]\{[0-9a-fA-F]{1,6}\}|\\.|\[\^\]|.", RegexOptions.Singleline)]
    private static partial Regex Token();

    private static string? Property(string name, bool isNegated, bool isInClass)
    {
        if (name.Split('=') is ["General_Category" or "gc", var value])
        {
            name = value;
        }

        string bare = name.StartsWith("Is", StringComparison.Ordinal) ? name[2..] : name;
        if ((Categories.ContainsValue(bare) ? bare : Categories.GetValueOrDefault(bare)) is { } category)
        {
            return $@"\{(isNegated ? 'P' : 'p')}{{{category}}}";
        }

        if (MembersOf(bare) is not { } members || (isInClass && isNegated))
        {
            return null;
        }

        return isInClass ? members : $"[{(isNegated ? "^" : "")}{members}]";
    }

    /// <summary>Properties that are several categories or ranges. Where ECMA-262 and Java differ, the wider set counts.</summary>
    private static string? MembersOf(string name) => name switch
    {
        "Alphabetic" or "Alpha" => @"\p{L}\p{Nl}\p{M}",
        "Cased_Letter" or "LC" => @"\p{Lu}\p{Ll}\p{Lt}",
        "Uppercase" or "Upper" => @"\p{Lu}",
        "Lowercase" or "Lower" => @"\p{Ll}",
        "White_Space" or "space" or "Space" => @"\s",
        "Any" => @"\s\S",
        "ASCII" => @"\x00-\x7f",
        "ASCII_Hex_Digit" or "AHex" or "XDigit" => "0-9a-fA-F",
        "Alnum" => "0-9a-zA-Z",
        "Digit" => "0-9",
        "Punct" => @"\x21-\x2f\x3a-\x40\x5b-\x60\x7b-\x7e",
        "Graph" => @"\x21-\x7e",
        "Print" => @"\x20-\x7e",
        "Blank" => @"\x20\t",
        "Cntrl" => @"\x00-\x1f\x7f",
        _ => null,
    };

    /// <summary>.NET matches UTF-16 units, so a class cannot hold a character that needs two.</summary>
    private static string? CodePoint(string hex, bool isInClass)
    {
        int code = int.Parse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
        return code <= char.MaxValue ? $@"\u{code:x4}" : !isInClass && Rune.IsValid(code) ? $"(?:{new Rune(code)})" : null;
    }
}
