using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>The encoding of a topic's keys. Numbers and UUIDs are big-endian, as Kafka's serializers and the SDK write numbers.</summary>
internal enum KeyType
{
    /// <summary>Text if it is text; otherwise the type that has its length.</summary>
    Auto,
    Text,
    Int,
    Long,
    Double,
    Uuid,
    Hex,
}

/// <summary>Converts keys between their bytes and the text that a user reads and types. Pure.</summary>
internal static class TypedKeys
{
    private const string HexPrefix = "hex:";

    private static readonly KeyType[] FixedLength = [KeyType.Int, KeyType.Long, KeyType.Double, KeyType.Uuid];

    /// <summary>The parameter keyType.</summary>
    public static KeyType TypeOf(ApiCall call) => call.Choice<KeyType>("keyType") ?? KeyType.Auto;

    /// <summary>Previews a key as a type. A key of another length is previewed as text or hex.</summary>
    public static Preview Show(ReadOnlySpan<byte> key, KeyType type)
    {
        Preview plain = Preview.Of(key, asHex: type == KeyType.Hex);
        if (type == KeyType.Auto && plain.IsHex)
        {
            type = key.Length switch { sizeof(int) => KeyType.Int, sizeof(long) => KeyType.Long, _ => KeyType.Uuid };
        }

        string? text = (type, key.Length) switch
        {
            (KeyType.Int, sizeof(int)) => BinaryPrimitives.ReadInt32BigEndian(key).ToString(CultureInfo.InvariantCulture),
            (KeyType.Long, sizeof(long)) => BinaryPrimitives.ReadInt64BigEndian(key).ToString(CultureInfo.InvariantCulture),
            (KeyType.Double, sizeof(double)) => BinaryPrimitives.ReadDoubleBigEndian(key).ToString(CultureInfo.InvariantCulture),
            (KeyType.Uuid, 16) => new Guid(key, bigEndian: true).ToString(),
            _ => null,
        };
        return text is null ? plain : new Preview(text, IsHex: false, key.Length) { Type = type };
    }

    /// <summary>The keys that a text can stand for. A UUID also stands for its text, which is how Java's serializer writes it.</summary>
    /// <exception cref="ArgumentException">The text is not of the given type.</exception>
    public static (KeyType Type, byte[] Bytes)[] Parse(string text, KeyType type)
    {
        KeyType[] types = type switch
        {
            KeyType.Auto => [KeyType.Text, .. text.StartsWith(HexPrefix, StringComparison.Ordinal) ? [KeyType.Hex] : FixedLength],
            KeyType.Uuid => [KeyType.Uuid, KeyType.Text],
            _ => [type],
        };
        return BytesOf(text, types[0]) is null
            ? throw new ArgumentException($"the key {ShownValue.Of(text)} is not {Expected(type)}; correct it, or choose another key type")
            : [.. from one in types let bytes = BytesOf(text, one) where bytes is not null select (one, bytes)];
    }

    private static string Expected(KeyType type) => type switch
    {
        KeyType.Int => $"an int, from {int.MinValue} to {int.MaxValue}",
        KeyType.Long => $"a long, from {long.MinValue} to {long.MaxValue}",
        KeyType.Double => "a double such as 2.5 or 1e6",
        KeyType.Uuid => $"a UUID such as {Guid.AllBitsSet}",
        _ => "hex, with two digits a byte",
    };

    private static byte[]? BytesOf(string text, KeyType type)
    {
        byte[] bytes = new byte[sizeof(long)];
        switch (type)
        {
            case KeyType.Text:
                return Encoding.UTF8.GetBytes(text);
            case KeyType.Int when int.TryParse(text, CultureInfo.InvariantCulture, out int number):
                BinaryPrimitives.WriteInt32BigEndian(bytes, number);
                return bytes[..sizeof(int)];
            case KeyType.Long when long.TryParse(text, CultureInfo.InvariantCulture, out long number):
                BinaryPrimitives.WriteInt64BigEndian(bytes, number);
                return bytes;
            case KeyType.Double when double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number):
                BinaryPrimitives.WriteDoubleBigEndian(bytes, number);
                return bytes;
            case KeyType.Uuid when Guid.TryParse(text, out Guid uuid):
                return uuid.ToByteArray(bigEndian: true);
            case KeyType.Hex:
                string digits = text.Replace(HexPrefix, "", StringComparison.Ordinal).Replace(" ", "", StringComparison.Ordinal);
                return digits.Length % 2 == 0 && digits.All(char.IsAsciiHexDigit) ? Convert.FromHexString(digits) : null;
            default:
                return null;
        }
    }
}
