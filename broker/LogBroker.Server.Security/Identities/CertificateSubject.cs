using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;

namespace LogBroker.Server.Security;

/// <summary>A certificate's subject as Kafka writes it (RFC 2253). .NET's own text has other separators and keywords. Immutable.</summary>
internal sealed partial class CertificateSubject
{
    private static readonly Dictionary<string, string> Keywords = new()
    {
        ["2.5.4.3"] = "CN",
        ["2.5.4.6"] = "C",
        ["2.5.4.7"] = "L",
        ["2.5.4.8"] = "ST",
        ["2.5.4.9"] = "STREET",
        ["2.5.4.10"] = "O",
        ["2.5.4.11"] = "OU",
        ["0.9.2342.19200300.100.1.1"] = "UID",
        ["0.9.2342.19200300.100.1.25"] = "DC",
    };

    /// <exception cref="AsnContentException">The name is malformed.</exception>
    public CertificateSubject(X500DistinguishedName name)
    {
        var parts = new Stack<string>();
        var commonNames = new List<string>();
        for (AsnReader sets = new AsnReader(name.RawData, AsnEncodingRules.BER).ReadSequence(); sets.HasData;)
        {
            var attributes = new List<string>();
            for (AsnReader set = sets.ReadSetOf(); set.HasData;)
            {
                AsnReader attribute = set.ReadSequence();
                string oid = attribute.ReadObjectIdentifier();
                string? value = Keywords.TryGetValue(oid, out string? keyword) ? TextOf(attribute) : null;
                attributes.Add($"{keyword ?? oid}=" + (value is null
                    ? "#" + Convert.ToHexStringLower(attribute.PeekEncodedValue().Span)
                    : Special().Replace(value, @"\$0")));
                if (keyword == "CN" && value is not null)
                {
                    commonNames.Add(value);
                }
            }

            parts.Push(string.Join('+', attributes));
        }

        Text = string.Join(',', parts);
        bool isTopDown = parts.LastOrDefault()?.Split('=')[0] is "DC" or "C" or "O";
        CommonName = commonNames.Count == 1 || isTopDown ? commonNames.LastOrDefault() : null;
    }

    /// <summary>The whole subject, the most specific part first.</summary>
    public string Text { get; }

    /// <summary>
    /// The most specific common name (CN), or null. If there are several, their order is clear only when the subject's root is a domain, a
    /// country or an organization; otherwise this is null. A wrong guess would give all Active Directory accounts the name of their
    /// container, "Users".
    /// </summary>
    public string? CommonName { get; }

    /// <summary>True when the text is written in the same format as <see cref="Text"/>, so that it can match a subject.</summary>
    public static bool IsCanonical(string text) => Separator().Split(Escaped().Replace(text, "_")).All(attribute =>
        attribute.Split('=') is [var type, var value] && value.Trim() == value
        && (Keywords.ContainsValue(type) || (type is [>= '0' and <= '2', ..] && value.StartsWith('#'))));

    private static string? TextOf(AsnReader value) => (UniversalTagNumber)value.PeekTag().TagValue switch
    {
        // Some CAs put characters such as _ into a PrintableString, which the strict reader refuses.
        UniversalTagNumber.PrintableString or UniversalTagNumber.IA5String => Encoding.Latin1.GetString(value.PeekContentBytes().Span),
        (UniversalTagNumber.UTF8String or UniversalTagNumber.BMPString or UniversalTagNumber.T61String) and var type =>
            value.ReadCharacterString(type),
        _ => null,
    };

    [GeneratedRegex("""[,=+<>#;"\\]|(?<=^ *) | (?= *\z)""")]
    private static partial Regex Special();

    [GeneratedRegex(@"\\.")]
    private static partial Regex Escaped();

    [GeneratedRegex("[,+]")]
    private static partial Regex Separator();
}
