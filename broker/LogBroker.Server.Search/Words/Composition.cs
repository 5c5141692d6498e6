using System.Buffers;
using System.Text;

namespace LogBroker.Server.Search;

/// <summary>
/// Joins a letter and a separate mark into one character, for Latin, Greek, Cyrillic, kana and Hangul (I2). The pairs are those that
/// normalization form C of Unicode 15.1 makes one character. The runtime cannot normalize without ICU, which is not loaded. Pure.
/// </summary>
internal static class Composition
{
    private const int FirstSyllable = 0xAC00;
    private const int LastSyllable = 0xD7A3;
    private const int Vowels = 21;
    private const int Finals = 28;

    /// <summary>The first bytes of the marks in UTF-8.</summary>
    private static readonly SearchValues<byte> MarkStarts = SearchValues.Create(0xCC, 0xCD, 0xE1, 0xE3);

    /// <summary>The position of the first character that may join the one before it; -1 if there is none.</summary>
    public static int IndexOfMark(ReadOnlySpan<byte> text)
    {
        for (int at = 0; text[at..].IndexOfAny(MarkStarts) is >= 0 and var distance; at++)
        {
            at += distance;
            _ = Rune.DecodeFromUtf8(text[at..], out Rune rune, out _);
            if (IsMark(rune))
            {
                return at;
            }
        }

        return -1;
    }

    /// <summary>A fast pre-check: false only when the bytes have no such mark, neither literally nor escaped.</summary>
    public static bool MayApplyTo(ReadOnlySpan<byte> bytes)
    {
        for (ReadOnlySpan<byte> rest = bytes; rest.IndexOf("\\u"u8) is >= 0 and var at; rest = rest[(at + 2)..])
        {
            if (JsonEscapes.Read(rest[at..], out Rune rune) > 0 && IsMark(rune))
            {
                return true;
            }
        }

        return IndexOfMark(bytes) >= 0;
    }

    /// <summary>Composes UTF-8 in place, which never makes it longer. Returns the part that holds the result.</summary>
    public static Span<byte> Apply(Span<byte> text)
    {
        int written = 0;
        Span<byte> rest = text;
        while (IndexOfMark(rest) is >= 0 and var at)
        {
            _ = Rune.DecodeFromUtf8(rest[at..], out Rune mark, out int markBytes);
            rest[..at].CopyTo(text[written..]);
            written += at;
            rest = rest[(at + markBytes)..];

            _ = Rune.DecodeLastFromUtf8(text[..written], out Rune letter, out int letterBytes);
            Rune? composed = Compose(letter.Value, mark.Value);
            if (composed is not null)
            {
                written -= letterBytes;
            }

            written += (composed ?? mark).EncodeToUtf8(text[written..]);
        }

        rest.CopyTo(text[written..]);
        return text[..(written + rest.Length)];
    }

    private static bool IsMark(Rune rune) => rune.Value is (>= 0x0300 and <= 0x0345) or (>= 0x1161 and <= 0x11C2) or 0x3099 or 0x309A;

    private static Rune? Compose(int letter, int mark)
    {
        // Hangul syllables are numbered by their first consonant, their vowel and their final consonant (The Unicode Standard, 3.12).
        if (letter is >= 0x1100 and <= 0x1112 && mark is >= 0x1161 and <= 0x1175)
        {
            return new Rune(FirstSyllable + ((((letter - 0x1100) * Vowels) + mark - 0x1161) * Finals));
        }

        if (letter is >= FirstSyllable and <= LastSyllable && (letter - FirstSyllable) % Finals == 0 && mark is >= 0x11A8 and <= 0x11C2)
        {
            return new Rune(letter + mark - 0x11A7);
        }

        (string letters, string composed) = PairsOf(mark);
        int index = letter <= char.MaxValue ? letters.IndexOf((char)letter, StringComparison.Ordinal) : -1;
        return index < 0 ? null : new Rune(composed[index]);
    }

    private static (string Letters, string Composed) PairsOf(int mark) => mark switch
    {
        0x0300 => (
            "AEINOUWYaeinouwyÂÊÔÜâêôüĂăĒēŌōƠơƯưΑΕΗΙΟΥΩαεηιουωϊϋЕИеиἀἁἈἉἐἑἘἙἠἡἨἩἰἱἸἹὀὁὈὉὐὑὙὠὡὨὩᾀᾁᾈᾉᾐᾑᾘᾙᾠᾡᾨᾩᾳῃῳ",
            "ÀÈÌǸÒÙẀỲàèìǹòùẁỳẦỀỒǛầềồǜẰằḔḕṐṑỜờỪừᾺῈῊῚῸῪῺὰὲὴὶὸὺὼῒῢЀЍѐѝἂἃἊἋἒἓἚἛἢἣἪἫἲἳἺἻὂὃὊὋὒὓὛὢὣὪὫᾂᾃᾊᾋᾒᾓᾚᾛᾢᾣᾪᾫᾲῂῲ"),
        0x0301 => (
            "ACEGIKLMNOPRSUWYZacegiklmnoprsuwyzÂÅÆÇÊÏÔÕØÜâåæçêïôõøüĂăĒēŌōŨũƠơƯưΑΕΗΙ"
                + "ΟΥΩαεηιουωϊϋϒГКгкἀἁἈἉἐἑἘἙἠἡἨἩἰἱἸἹὀὁὈὉὐὑὙὠὡὨὩᾀᾁᾈᾉᾐᾑᾘᾙᾠᾡᾨᾩᾳῃῳ",
            "ÁĆÉǴÍḰĹḾŃÓṔŔŚÚẂÝŹáćéǵíḱĺḿńóṕŕśúẃýźẤǺǼḈẾḮỐṌǾǗấǻǽḉếḯốṍǿǘẮắḖḗṒṓṸṹỚớỨứΆΈΉΊ"
                + "ΌΎΏάέήίόύώΐΰϓЃЌѓќἄἅἌἍἔἕἜἝἤἥἬἭἴἵἼἽὄὅὌὍὔὕὝὤὥὬὭᾄᾅᾌᾍᾔᾕᾜᾝᾤᾥᾬᾭᾴῄῴ"),
        0x0302 => (
            "ACEGHIJOSUWYZaceghijosuwyzẠạẸẹỌọ",
            "ÂĈÊĜĤÎĴÔŜÛŴŶẐâĉêĝĥîĵôŝûŵŷẑẬậỆệỘộ"),
        0x0303 => (
            "AEINOUVYaeinouvyÂÊÔâêôĂăƠơƯư",
            "ÃẼĨÑÕŨṼỸãẽĩñõũṽỹẪỄỖẫễỗẴẵỠỡỮữ"),
        0x0304 => (
            "AEGIOUYaegiouyÄÆÕÖÜäæõöüǪǫȦȧȮȯΑΙΥαιυИУиуḶḷṚṛ",
            "ĀĒḠĪŌŪȲāēḡīōūȳǞǢȬȪǕǟǣȭȫǖǬǭǠǡȰȱᾹῙῩᾱῑῡӢӮӣӯḸḹṜṝ"),
        0x0306 => (
            "AEGIOUaegiouȨȩΑΙΥαιυАЕЖИУаежиуẠạ",
            "ĂĔĞĬŎŬăĕğĭŏŭḜḝᾸῘῨᾰῐῠӐӖӁЙЎӑӗӂйўẶặ"),
        0x0307 => (
            "ABCDEFGHIMNOPRSTWXYZabcdefghmnoprstwxyzŚśŠšſṢṣ",
            "ȦḂĊḊĖḞĠḢİṀṄȮṖṘṠṪẆẊẎŻȧḃċḋėḟġḣṁṅȯṗṙṡṫẇẋẏżṤṥṦṧẛṨṩ"),
        0x0308 => (
            "AEHIOUWXYaehiotuwxyÕõŪūΙΥιυϒІАЕЖЗИОУЧЫЭаежзиоучыэіӘәӨө",
            "ÄËḦÏÖÜẄẌŸäëḧïöẗüẅẍÿṎṏṺṻΪΫϊϋϔЇӒЁӜӞӤӦӰӴӸӬӓёӝӟӥӧӱӵӹӭїӚӛӪӫ"),
        0x0309 => ("AEIOUYaeiouyÂÊÔâêôĂăƠơƯư", "ẢẺỈỎỦỶảẻỉỏủỷẨỂỔẩểổẲẳỞởỬử"),
        0x030A => ("AUauwy", "ÅŮåůẘẙ"),
        0x030B => ("OUouУу", "ŐŰőűӲӳ"),
        0x030C => (
            "ACDEGHIKLNORSTUZacdeghijklnorstuzÜüƷʒ",
            "ǍČĎĚǦȞǏǨĽŇǑŘŠŤǓŽǎčďěǧȟǐǰǩľňǒřšťǔžǙǚǮǯ"),
        0x030F => ("AEIORUaeioruѴѵ", "ȀȄȈȌȐȔȁȅȉȍȑȕѶѷ"),
        0x0311 => ("AEIORUaeioru", "ȂȆȊȎȒȖȃȇȋȏȓȗ"),
        0x0313 => ("ΑΕΗΙΟΩαεηιορυωᾳᾼῃῌῳῼ", "ἈἘἨἸὈὨἀἐἠἰὀῤὐὠᾀᾈᾐᾘᾠᾨ"),
        0x0314 => ("ΑΕΗΙΟΡΥΩαεηιορυωᾳᾼῃῌῳῼ", "ἉἙἩἹὉῬὙὩἁἑἡἱὁῥὑὡᾁᾉᾑᾙᾡᾩ"),
        0x031B => ("OUouÒÓÕÙÚòóõùúŨũỌọỎỏỤụỦủ", "ƠƯơưỜỚỠỪỨờớỡừứỮữỢợỞởỰựỬử"),
        0x0323 => (
            "ABDEHIKLMNORSTUVWYZabdehiklmnorstuvwyzÂÊÔâêôĂăƠơƯưṠṡ",
            "ẠḄḌẸḤỊḲḶṂṆỌṚṢṬỤṾẈỴẒạḅḍẹḥịḳḷṃṇọṛṣṭụṿẉỵẓẬỆỘậệộẶặỢợỰựṨṩ"),
        0x0324 => ("Uu", "Ṳṳ"),
        0x0325 => ("Aa", "Ḁḁ"),
        0x0326 => ("STst", "ȘȚșț"),
        0x0327 => (
            "CDEGHKLNRSTcdeghklnrstĆćĔĕ",
            "ÇḐȨĢḨĶĻŅŖŞŢçḑȩģḩķļņŗşţḈḉḜḝ"),
        0x0328 => ("AEIOUaeiouŌō", "ĄĘĮǪŲąęįǫųǬǭ"),
        0x032D => ("DELNTUdelntu", "ḒḘḼṊṰṶḓḙḽṋṱṷ"),
        0x032E => ("Hh", "Ḫḫ"),
        0x0330 => ("EIUeiu", "ḚḬṴḛḭṵ"),
        0x0331 => ("BDKLNRTZbdhklnrtz", "ḆḎḴḺṈṞṮẔḇḏẖḵḻṉṟṯẕ"),
        0x0342 => (
            "αηιυωϊϋἀἁἈἉἠἡἨἩἰἱἸἹὐὑὙὠὡὨὩᾀᾁᾈᾉᾐᾑᾘᾙᾠᾡᾨᾩᾳῃῳ",
            "ᾶῆῖῦῶῗῧἆἇἎἏἦἧἮἯἶἷἾἿὖὗὟὦὧὮὯᾆᾇᾎᾏᾖᾗᾞᾟᾦᾧᾮᾯᾷῇῷ"),
        0x0345 => (
            "ΑΗΩάήαηωώἀἁἂἃἄἅἆἇἈἉἊἋἌἍἎἏἠἡἢἣἤἥἦἧἨἩἪἫἬἭἮἯὠὡὢὣὤὥὦὧὨὩὪὫὬὭὮὯὰὴὼᾶῆῶ",
            "ᾼῌῼᾴῄᾳῃῳῴᾀᾁᾂᾃᾄᾅᾆᾇᾈᾉᾊᾋᾌᾍᾎᾏᾐᾑᾒᾓᾔᾕᾖᾗᾘᾙᾚᾛᾜᾝᾞᾟᾠᾡᾢᾣᾤᾥᾦᾧᾨᾩᾪᾫᾬᾭᾮᾯᾲῂῲᾷῇῷ"),
        0x3099 => (
            "うかきくけこさしすせそたちつてとはひふへほゝウカキクケコサシスセソタチツテトハヒフヘホワヰヱヲヽ",
            "ゔがぎぐげござじずぜぞだぢづでどばびぶべぼゞヴガギグゲゴザジズゼゾダヂヅデドバビブベボヷヸヹヺヾ"),
        0x309A => ("はひふへほハヒフヘホ", "ぱぴぷぺぽパピプペポ"),
        _ => ("", ""),
    };
}
