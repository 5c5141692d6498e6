using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using LogBroker.Protocol;
using LogBroker.Schemas.Tests.Legacy;
using LogBroker.Schemas.Tests.Shop;

namespace LogBroker.Schemas.Tests;

/// <summary>Seeded mutations of valid schemas and records. Each is accepted or refused, and nothing else is thrown (G16, G18).</summary>
public sealed partial class FuzzTests
{
    private static readonly string[] Tokens =
    [
        "null", "true", "0", "-1", "1e999", "0.5", "99999999999999999999", "{}", "[]", "\"\"", "\"#\"", "\"null\"", "\"record\"",
        "\"type\"", "\"$ref\"", "\"not\"", "\"anyOf\"", "\"default\"", "\"\\u0000\"", "group", "map", "oneof", "extend", ".", "(", "<",
    ];

    public static TheoryData<SchemaFormat> Types => [.. Enum.GetValues<SchemaFormat>()];

    [HeavyTheory]
    [MemberData(nameof(Types))]
    public void A_mutated_schema_is_refused_or_works(SchemaFormat type)
    {
        (string text, string record) = Samples.Of(type);
        var original = ParsedSchema.Parse(type, text);
        int accepted = Count(1500, random => TryUse(type, MutateTokens(text, random), original, record));
        Assert.InRange(accepted, 20, TestEffort.HeavySeeds(1400));
    }

    [HeavyFact]
    public void A_mutated_descriptor_is_refused_or_works()
    {
        ParsedSchema original = Samples.ProtoOf(Samples.Shop);
        int accepted = Count(2000, random =>
        {
            byte[] bytes = (random.Next(2) == 0 ? ShopReflection.Descriptor : LegacyReflection.Descriptor).SerializedData.ToByteArray();
            bytes[random.Next(bytes.Length)] = (byte)random.Next(random.Next(2) == 0 ? 20 : 128);
            return TryUse(SchemaFormat.Protobuf, Convert.ToBase64String(bytes), original, "{}");
        });
        Assert.InRange(accepted, 20, TestEffort.HeavySeeds(1900));
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void A_mutated_payload_gives_valid_JSON_or_a_reason_within_the_limit(SchemaFormat type)
    {
        var schema = ParsedSchema.Parse(type, Samples.Of(type).Text);
        byte[] valid = schema.Bytes(Samples.Of(type).Record);
        var json = new ArrayBufferWriter<byte>(4096);
        int decoded = Count(10_000, random =>
        {
            byte[] payload = MutateBytes(valid, random);
            json.ResetWrittenCount();
            long before = GC.GetAllocatedBytesForCurrentThread();
            bool isDecoded = schema.TryDecode(payload, json, out _);
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 * ((256 * 1024) + (1024 * payload.Length)));
            Assert.Equal(isDecoded, json.WrittenCount > 0);
            Assert.DoesNotContain((byte)'\n', json.WrittenSpan.ToArray());
            return isDecoded && JsonElement.Parse(json.WrittenSpan).ValueKind != JsonValueKind.Undefined;
        });
        Assert.InRange(decoded, 100, TestEffort.HeavySeeds(9000));
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void A_mutated_value_is_refused_or_survives_a_round_trip(SchemaFormat type)
    {
        var schema = ParsedSchema.Parse(type, Samples.Of(type).Text);
        int accepted = Count(3000, random =>
        {
            if (TryEncode(schema, MutateTokens(Samples.Of(type).Record, random)) is not { } payload)
            {
                return false;
            }

            Assert.Equal(schema.Show(payload), schema.Show(TryEncode(schema, schema.Show(payload))));
            return true;
        });
        Assert.InRange(accepted, 20, TestEffort.HeavySeeds(2900));
    }

    private static int Count(int seeds, Func<Random, bool> run) => Enumerable.Range(0, TestEffort.HeavySeeds(seeds)).Count(seed =>
    {
        try
        {
            return run(new Random(seed));
        }
        catch (Exception e)
        {
            throw new InvalidOperationException($"seed {seed}", e);
        }
    });

    private static bool TryUse(SchemaFormat type, string text, ParsedSchema original, string record)
    {
        ParsedSchema schema;
        try
        {
            schema = ParsedSchema.Parse(type, text);
        }
        catch (InvalidSchemaException)
        {
            return false;
        }

        var stored = ParsedSchema.Parse(type, schema.Text);
        Assert.Equal(schema.EqualityKey(false), stored.EqualityKey(false));
        Assert.Equal(schema.LookupKey(), stored.LookupKey());
        Assert.Equal(schema.FindFault(), stored.FindFault());
        Assert.Empty(schema.CheckReads(stored));
        _ = SchemaCompatibility.Full.Check(schema, [(1, original)]);
        _ = schema.Show(TryEncode(schema, record) ?? original.Bytes(record));
        return true;
    }

    private static byte[]? TryEncode(ParsedSchema schema, string json)
    {
        var payload = new ArrayBufferWriter<byte>();
        try
        {
            schema.Encode(Encoding.UTF8.GetBytes(json), null, payload);
            return payload.WrittenSpan.ToArray();
        }
        catch (SchemaMismatchException)
        {
            Assert.Equal(0, payload.WrittenCount);
            return null;
        }
    }

    /// <summary>Replaces words and numbers more often than punctuation, so that many results get past the syntax.</summary>
    private static string MutateTokens(string text, Random random)
    {
        for (int edits = random.Next(1, 3); edits > 0; edits--)
        {
            MatchCollection tokens = (random.Next(5) == 0 ? AnyToken() : Word()).Matches(text);
            Match old = tokens[random.Next(tokens.Count)];
            string next = random.Next(2) == 0 ? Tokens[random.Next(Tokens.Length)] : tokens[random.Next(tokens.Count)].Value;
            text = text[..old.Index] + next + text[(old.Index + old.Length)..];
        }

        return text;
    }

    private static byte[] MutateBytes(byte[] valid, Random random)
    {
        List<byte> bytes = [.. valid];
        for (int edits = random.Next(1, 4); edits > 0 && bytes.Count > 0; edits--)
        {
            int at = random.Next(bytes.Count);
            int length = random.Next(Math.Min(20, bytes.Count - at) + 1);
            switch (random.Next(5))
            {
                case 0:
                    bytes.RemoveRange(at, length);
                    break;
                case 1:
                    bytes.InsertRange(random.Next(bytes.Count), bytes.GetRange(at, length));
                    break;
                case 2:
                    bytes.InsertRange(at, Enumerable.Repeat((byte)0xff, length / 2));
                    break;
                default:
                    bytes[at] = (byte)random.Next(256);
                    break;
            }
        }

        return [.. bytes];
    }

    [GeneratedRegex("""(?:"(?:[^"\\]|\\.)*")|[\w.-]+""")]
    private static partial Regex Word();

    [GeneratedRegex(@"\w+|\S")]
    private static partial Regex AnyToken();
}
