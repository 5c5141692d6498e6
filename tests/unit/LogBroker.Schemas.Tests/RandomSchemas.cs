using LogBroker.Protocol;

namespace LogBroker.Schemas.Tests;

/// <summary>Writes valid schemas with recursion, unions and nested types. JSON is written with ' in place of ".</summary>
internal sealed class RandomSchemas(Random random)
{
    private const int Definitions = 4;

    private readonly List<string> _avroNames = [];
    private int _names;

    public string Of(SchemaFormat type) => type switch
    {
        SchemaFormat.Avro => Samples.Quoted(AvroRecord(depth: 3)),
        SchemaFormat.Protobuf => ProtoFile(),
        _ => Samples.Quoted(JsonFile(["anyOf", "oneOf", "allOf"])),
    };

    /// <summary>References stand only within objects and arrays, so that checking a value ends.</summary>
    public string JsonFile(string[] combinators) =>
        $"{{'$ref':'#/$defs/d0','$defs':{{{Join(Definitions, i => $"'d{i}':{Json(depth: 2, mayRefer: false, combinators)}")}}}}}";

    public string JsonValue(int depth) => random.Next(depth == 0 ? 1 : 4) switch
    {
        0 => Pick("null", "true", "0", "3", "1.5", "'a'", "'bcd'", "{}", "[]"),
        1 => $"[{Join(random.Next(1, 3), _ => JsonValue(depth - 1))}]",
        _ => $"{{{Join(random.Next(1, 4), i => $"'p{i}':{JsonValue(depth - 1)}")}}}",
    };

    private static string Join(int count, Func<int, string> part, string separator = ",") =>
        string.Join(separator, Enumerable.Range(0, count).Select(part));

    private string Pick(params string[] choices) => choices[random.Next(choices.Length)];

    private string NewName(string prefix) => $"{prefix}{++_names}";

    private string Json(int depth, bool mayRefer, string[] combinators)
    {
        string Inner() => Json(depth - 1, mayRefer: true, combinators);
        string Beside() => Json(depth - 1, mayRefer, combinators);
        if (mayRefer && random.Next(3) == 0)
        {
            return $"{{'$ref':'#/$defs/d{random.Next(Definitions)}'}}";
        }

        return random.Next(depth == 0 ? 1 : 8) switch
        {
            0 => Pick(
                "true", "{'type':'string','maxLength':2}", "{'type':['null','integer'],'minimum':1}", "{'type':'number'}",
                "{'enum':['a',3]}", "{'pattern':'^b'}", "{'type':'string'}"),
            1 => $"{{'type':'array','items':{Inner()}}}",
            2 or 3 => $"{{'{Pick(combinators)}':[{Join(random.Next(2, 4), _ => Beside())}]}}",
            4 => Pick($"{{'not':{Beside()}}}", $"{{'if':{Beside()},'then':{Beside()}}}"),
            _ => $"{{'type':'object','properties':{{{Join(random.Next(1, 4), i => $"'p{i}':{Inner()}")}}}"
                + $"{Pick("", ",'required':['p0']")}{Pick("", ",'additionalProperties':false")}}}",
        };
    }

    private string AvroName()
    {
        _avroNames.Add(NewName(Pick("a.T", "a.b.T")));
        return $"'name':'{_avroNames[^1]}'";
    }

    private string AvroRecord(int depth) =>
        $"{{'type':'record',{AvroName()},'fields':[{Join(random.Next(1, 5), i => $"{{'name':'f{i}',{AvroField(depth - 1)}}}")}]}}";

    private string AvroField(int depth) => random.Next(4) switch
    {
        0 => $"'type':['null',{Avro(depth)}],'default':null",
        1 => Pick(
            "'type':'double','default':1.50", "'type':'string','default':'ü','doc':'why'", $"'type':'int','aliases':['{NewName("old")}']"),
        _ => $"'type':{Avro(depth)}",
    };

    private string Avro(int depth) => random.Next(depth <= 0 ? 4 : 7) switch
    {
        0 => Pick("'boolean'", "'long'", "{'type':'bytes'}", "{'type':'long','logicalType':'timestamp-millis'}"),
        1 => $"'{Pick([.. _avroNames])}'",
        2 => $"{{'type':'enum',{AvroName()},'symbols':['A','B']}}",
        3 => $"{{'type':'fixed',{AvroName()},'size':{random.Next(1, 9)}}}",
        4 => $"{{'type':'array','items':{Avro(depth - 1)}}}",
        5 => $"{{'type':'map','values':['string',{Avro(depth - 1)}]}}",
        _ => AvroRecord(depth),
    };

    private string ProtoFile()
    {
        bool isProto3 = random.Next(2) == 0;
        return $"syntax = '{(isProto3 ? "proto3" : "proto2")}'; package a.b; enum E {{ ZERO = 0; ONE = 1; }}\n"
            + Join(Definitions, i => ProtoMessage($"M{i}", depth: 2, isProto3), "\n");
    }

    private string ProtoMessage(string name, int depth, bool isProto3)
    {
        // A few messages are large enough to be parsed in parts.
        int members = depth == 2 && random.Next(20) == 0 ? 250 : random.Next(6);
        return $"message {name} {{ {Join(members, _ => ProtoMember(depth, isProto3), " ")} }}";
    }

    private string ProtoMember(int depth, bool isProto3)
    {
        string Type() => Pick("int32", "sint64", "string", "bytes", "double", "E", $"M{random.Next(Definitions)}", ".a.b.M0");
        string Field() => $"{NewName("field_")} = {_names}{Pick("", "", " [deprecated = true]", $" [json_name = 'j{_names}']")};";
        return random.Next(depth == 0 ? 5 : 6) switch
        {
            0 => $"map<{Pick("string", "int64")}, {Type()}> {Field()}",
            1 => $"oneof {NewName("choice")} {{ {Type()} {Field()} {Type()} {Field()} }}",
            2 => $"reserved {++_names};",
            3 or 4 => $"{Pick("optional", "repeated", isProto3 ? "" : "required")} {Type()} {Field()}",
            _ => ProtoMessage(NewName("N"), depth - 1, isProto3),
        };
    }
}
