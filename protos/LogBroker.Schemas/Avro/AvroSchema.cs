using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text.Json;
using LogBroker.Protocol;

namespace LogBroker.Schemas;

/// <summary>An Avro schema. It can use every named type that its references define.</summary>
internal sealed class AvroSchema : ParsedSchema
{
    private readonly byte[] _canonical;
    private readonly Lazy<bool> _mayBeAmbiguous; // only an export needs it
    private Dictionary<string, AvroType> _defined = null!;
    private AvroType _root = null!;
    private ConcurrentDictionary<AvroType, PayloadType>? _payloadTypes;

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
        _mayBeAmbiguous = new(() => AvroBranches.MayBeAmbiguous(_root));
    }

    public override SchemaFormat Type => SchemaFormat.Avro;

    public override string Text { get; }

    public override IReadOnlyDictionary<string, string>? BranchesOf(in SchemaFrame frame, ReadOnlySpan<byte> json) =>
        _mayBeAmbiguous.Value && AvroBranches.Find(_root, frame.Payload, json) is { Count: > 0 } found ? found : null;

    public override string RecordNameOf(in SchemaFrame frame) => _root.FullName;

    public override PayloadType? TypeOf(in SchemaFrame frame)
    {
        AvroType type = _root;
        if (type.Kind == AvroKind.Union)
        {
            int at = 0;
            if (!WireBytes.TryReadZigZag(frame.Payload, ref at, out long branch) || (ulong)branch >= (ulong)type.Branches.Length)
            {
                return null;
            }

            type = type.Branches[branch];
        }

        return LazyInitializer.EnsureInitialized(ref _payloadTypes)
            .GetOrAdd(type, static t => new PayloadType(t.FullName, new AvroDecodedTypes().Describe(t)));
    }

    public override string? FindFault()
    {
        var defaults = new AvroDefaults();
        IEnumerable<string> faults =
            from record in _defined.Values
            from field in record.Fields
            where field.Default is not null && !defaults.HasDefault(field)
            select $"{MessageText.Child(record.Name, field.Name)}: {AvroDefaults.Describe(field)}";
        return faults.FirstOrDefault();
    }

    private protected override byte[] CanonicalForm(bool normalize) => _canonical;

    private protected override byte[] LookupForm() => JsonInput.Write(json => new AvroLookupForm(json).Write(_root));

    private protected override void FindConflicts(ParsedSchema writer, Conflicts conflicts) =>
        new AvroCompatibility(conflicts).Check(_root, ((AvroSchema)writer)._root);

    private protected override string? Decode(
        ReadOnlySpan<byte> payload, ReadOnlySpan<byte> indexes, bool isInHeader, ref JsonOutput json) =>
        AvroDecoder.Decode(_root, payload, ref json);

    private protected override void Encode(
        JsonElement value, string? messageName, IReadOnlyDictionary<string, string>? branches, ArrayBufferWriter<byte> payload) =>
        AvroEncoder.Encode(_root, value, branches, payload);
}
