using System.Globalization;
using System.Text;

namespace LogBroker.Protocol;

/// <summary>The role of a character in the words of a search.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SearchCharKind : byte
{
    /// <summary>Separates words.</summary>
    Sign,

    /// <summary>A letter, digit or mark. A run of them is a word.</summary>
    Letter,

    /// <summary>A character of Chinese, Japanese, Thai, Lao, Khmer or Burmese. These have no spaces, so each is a word.</summary>
    Word,
}

/// <summary>Defines the words of a search, for queries, records and the index alike (I2 in docs/internals/search.md). Pure.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SearchWords
{
    /// <summary>Classifies a character.</summary>
    public static SearchCharKind KindOf(Rune rune) => Rune.GetUnicodeCategory(rune) switch
    {
        > UnicodeCategory.OtherNumber => SearchCharKind.Sign,
        _ when rune.Value is (>= 0xFE00 and <= 0xFE0F) or (>= 0xE0100 and <= 0xE01EF) => SearchCharKind.Sign, // variation selectors
        _ when rune.Value is (>= 0x3005 and <= 0x30FF) or (>= 0x31F0 and <= 0x9FFF) or (>= 0xF900 and <= 0xFAFF)
            or (>= 0xFF66 and <= 0xFF9F) or (>= 0x20000 and <= 0x3FFFF) => SearchCharKind.Word,
        not UnicodeCategory.DecimalDigitNumber when rune.Value is (>= 0x0E00 and <= 0x0EFF) or (>= 0x1000 and <= 0x109F)
            or (>= 0x1780 and <= 0x17FF) => SearchCharKind.Word,
        _ => SearchCharKind.Letter,
    };
}
