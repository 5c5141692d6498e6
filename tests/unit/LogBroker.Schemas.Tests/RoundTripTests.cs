using System.Buffers;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Schemas.Tests;

/// <summary>Decoding and encoding give the same bytes, also where several branches or messages have the same JSON (G17).</summary>
public sealed class RoundTripTests
{
    private const string Events = "{'type':'array','items':['null',{'type':'record','name':'Deposit','fields':[]},"
        + "{'type':'record','name':'Withdrawal','fields':[]}]}";

    /// <summary>Strings that could also be base64, a symbol, a field, a path or a date.</summary>
    private static readonly string[] Texts = ["AAAA", "long", "a/b~", "", "2024-01-31"];

    private delegate void WriteValue(List<byte> payload);

    [Fact]
    public void Random_Avro_records_keep_their_branches()
    {
        int named = 0;
        for (int seed = 0; seed < TestEffort.Seeds(1000); seed++)
        {
            (string text, WriteValue write) = new RandomAvro(new Random(seed)).Union(depth: 3);
            List<byte> payload = [];
            write(payload);
            named += AssertRoundTrip(Samples.AvroOf(text), [.. payload]).Branches is null ? 0 : 1;
        }

        Assert.InRange(named, TestEffort.Seeds(100), TestEffort.Seeds(900));
    }

    [Fact]
    public void Random_Protobuf_records_keep_their_message()
    {
        const string Fields = "int32 n = 1; oneof kind { string text = 2; bytes data = 3; }";
        for (int seed = 0; seed < TestEffort.Seeds(50); seed++)
        {
            var random = new Random(seed);
            List<string> names = [];
            string Messages(string outer, int depth) => string.Concat(Enumerable.Range(0, depth == 0 ? 0 : random.Next(1, 4)).Select(i =>
            {
                string name = i == 0 ? "p" : $"M{i}"; // the package has this name too
                names.Add($"{outer}.{name}");
                return $"message {name} {{ {Fields} {Messages($"{outer}.{name}", depth - 1)} }} ";
            }));
            ParsedSchema schema = Samples.ProtoOf("package p; " + Messages("p", depth: 3));
            string message = names[random.Next(names.Count)];
            byte[] payload = schema.Bytes($"{{'n':{random.Next()},'{(random.Next(2) == 0 ? "text" : "data")}':'AAAA'}}", message);
            Assert.Equal(message, AssertRoundTrip(schema, payload).Message ?? "p.p");
        }
    }

    [Fact]
    public void A_union_branch_is_named_only_when_the_JSON_alone_would_select_another()
    {
        ParsedSchema schema = Samples.AvroOf(Events);
        byte[] payload = schema.Bytes("[{},null,{'Withdrawal':{}}]");
        Assert.Equal(new Dictionary<string, string> { ["/2"] = "Withdrawal" }, AssertRoundTrip(schema, payload).Branches);
    }

    [Theory]
    [InlineData("[null]", "Withdrawal", "[0]: expected an object for record Withdrawal, but got null; the line names the branch")]
    [InlineData("[{}]", "Refund", "[0]: the union [null, Deposit, Withdrawal] has no such branch; the line names the branch Refund")]
    public void A_named_branch_that_does_not_fit_is_refused(string json, string branch, string expected)
    {
        Dictionary<string, string> branches = new() { ["/0"] = branch };
        SchemaMismatchException refusal = Assert.Throws<SchemaMismatchException>(
            () => Samples.AvroOf(Events).Encode(Encoding.UTF8.GetBytes(json), null, new ArrayBufferWriter<byte>(), branches));
        Assert.StartsWith(expected, refusal.Message);
    }

    [Fact]
    public void G18_the_paths_of_a_record_are_limited_together()
    {
        ParsedSchema schema = Samples.AvroOf("{'type':'map','values':{'type':'array','items':['int','long']}}");
        string items = string.Join(',', Enumerable.Repeat("{'long':1}", 10_000));
        byte[] payload = schema.Bytes($"{{'{new string('k', 10_000)}':[{items}]}}");
        Assert.Contains("too many steps", Assert.Throws<SchemaMismatchException>(() => AssertRoundTrip(schema, payload)).Message);
    }

    private static (string? Message, IReadOnlyDictionary<string, string>? Branches) AssertRoundTrip(ParsedSchema schema, byte[] payload)
    {
        Assert.True(SchemaFrame.TryRead([0, 0, 0, 0, 1, .. payload], [], out SchemaFrame frame));
        byte[] json = Encoding.UTF8.GetBytes(schema.Show(payload));
        string? message = schema.MessageOf(frame);
        IReadOnlyDictionary<string, string>? branches = schema.BranchesOf(frame, json);
        var again = new ArrayBufferWriter<byte>();
        schema.Encode(json, message, again, branches);
        Assert.True(again.WrittenSpan.SequenceEqual(payload), $"{schema.Show(payload)} of {schema.Text}");
        return (message, branches);
    }

    /// <summary>Generates a type, and a writer of random values of it that follows Avro's specification.</summary>
    private sealed class RandomAvro(Random random)
    {
        private const int KindsWithoutMembers = 9;

        private int _names;

        public (string Text, WriteValue Write) Union(int depth)
        {
            int[] kinds = [.. Enumerable.Range(0, depth == 0 ? KindsWithoutMembers : KindsWithoutMembers + 5)];
            random.Shuffle(kinds);
            (string Text, WriteValue Write)[] branches = [.. kinds.Take(random.Next(1, 7)).Select(kind => Branch(kind, depth - 1))];
            return ($"[{string.Join(',', branches.Select(branch => branch.Text))}]", Write);

            void Write(List<byte> payload)
            {
                int index = random.Next(branches.Length);
                WriteSmall(payload, index);
                branches[index].Write(payload);
            }
        }

        private static void WriteSmall(List<byte> payload, int number) => payload.Add((byte)(2 * number));

        private static void WriteText(List<byte> payload, string text)
        {
            WriteSmall(payload, text.Length);
            payload.AddRange(Encoding.ASCII.GetBytes(text));
        }

        private (string Text, WriteValue Write) Branch(int kind, int depth) => kind switch
        {
            0 => ("'null'", _ => { }),
            1 => (random.Next(2) == 0 ? "'int'" : "{'type':'int','logicalType':'date'}", p => WriteSmall(p, random.Next(3))),
            2 => ("'long'", p => WriteSmall(p, random.Next(3))),
            3 => ("'float'", p => p.AddRange(BitConverter.GetBytes(random.Next(30) / 10f))),
            4 => ("'double'", p => p.AddRange(BitConverter.GetBytes(random.Next(30) / 10d))),
            5 => ("'string'", p => WriteText(p, Texts[random.Next(Texts.Length)])),
            6 => ("'bytes'", p => WriteText(p, random.Next(2) == 0 ? "\0\0\0" : "")),
            7 => ($"{{'type':'enum','name':'E{_names++}','symbols':['AAAA','long']}}", p => WriteSmall(p, random.Next(2))),
            8 => ($"{{'type':'fixed','name':'F{_names++}','size':3}}", p => p.AddRange([0, 0, 0])),
            9 => Blocks("{'type':'array','items':", Union(depth), hasKeys: false),
            10 => Blocks("{'type':'map','values':", Union(depth), hasKeys: true),
            _ => Record(Union(depth)),
        };

        private (string Text, WriteValue Write) Record((string Text, WriteValue Write) field) =>
            ($"{{'type':'record','name':'a.R{_names++}','fields':[{{'name':'long','type':{field.Text}}}]}}", field.Write);

        private (string Text, WriteValue Write) Blocks(string head, (string Text, WriteValue Write) item, bool hasKeys)
        {
            return ($"{head}{item.Text}}}", Write);

            void Write(List<byte> payload)
            {
                string[] keys = [.. Texts.Where(_ => random.Next(3) == 0)];
                if (keys.Length > 0)
                {
                    WriteSmall(payload, keys.Length);
                }

                foreach (string key in keys)
                {
                    if (hasKeys)
                    {
                        WriteText(payload, key);
                    }

                    item.Write(payload);
                }

                WriteSmall(payload, 0);
            }
        }
    }
}
