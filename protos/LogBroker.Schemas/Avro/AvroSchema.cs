using System.Buffers;
using System.Security.Cryptography;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>An Avro schema. It can use every named type that its references define.</summary>
internal sealed class AvroSchema : ParsedSchema
{
    private readonly byte[] _canonical;
    private Dictionary<string, AvroType> _defined = null!;
    private AvroType _root = null!;

    public AvroSchema(string text, SchemaReference[] references)
        : base(references)
    {
        JsonElement json = JsonInput.ParseSchema(text);
        AvroSchema[] referenced = [.. SchemaBounds.Closure(references).Cast<AvroSchema>()];
        AvroType? FindReferenced(string name) => referenced.FirstOrDefault(s => s._defined.ContainsKey(name))?._defined[name];
        _canonical = SHA256.HashData(JsonInput.Write(canonical =>
        {
            var parser = new AvroParser(FindReferenced, canonical);
            _root = parser.Parse(json, space: "", path: "");
            _defined = parser.Defined;
        }));
        Text = JsonInput.StoredText(json);
    }

    public override SchemaType Type => SchemaType.Avro;

    public override string Text { get; }

    private protected override byte[] CanonicalForm(bool normalize) => _canonical;

    private protected override void FindConflicts(ParsedSchema writer, Conflicts conflicts) =>
        new AvroCompatibility(conflicts).Check(_root, ((AvroSchema)writer)._root);

    private protected override string? Decode(
        ReadOnlySpan<byte> payload, ReadOnlySpan<byte> indexes, bool isInHeader, ref JsonOutput json) =>
        AvroDecoder.Decode(_root, payload, ref json);

    private protected override void Encode(JsonElement value, string? messageName, ArrayBufferWriter<byte> payload) =>
        AvroEncoder.Encode(_root, value, payload);
}
