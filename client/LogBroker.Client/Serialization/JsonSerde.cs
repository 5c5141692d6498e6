using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace LogBroker.Client;

internal sealed class JsonSerde<T>(JsonTypeInfo<T> typeInfo) : ISerde<T?>
{
    private const int DefaultDepthMax = 64;

    /// <summary>One writer for each set of options, because the writer's own options decide escaping and indentation.</summary>
    [ThreadStatic]
    private static ConditionalWeakTable<JsonSerializerOptions, Utf8JsonWriter>? _writers;

    /// <summary>True if the contract would drop the properties that only the value's own type has. Interfaces are abstract too.</summary>
    private readonly bool _needsOwnType = typeof(T).IsAbstract && typeInfo is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null };

    private readonly JsonTypeInfo<T> _declaredContract = (JsonTypeInfo<T>)EmptyContracts.Checked(typeInfo);
    private readonly ConcurrentDictionary<Type, JsonTypeInfo> _ownContracts = new();

    public bool Serialize(T? value, IBufferWriter<byte> output)
    {
        if (value is null)
        {
            return false;
        }

        Utf8JsonWriter writer = (_writers ??= []).GetValue(typeInfo.Options, CreateWriter);
        writer.Reset(output);
        try
        {
            if (_needsOwnType && !KeySerialization.IsActive)
            {
                JsonSerializer.Serialize(writer, value, _ownContracts.GetOrAdd(value.GetType(), ContractOf, typeInfo.Options));
            }
            else
            {
                JsonSerializer.Serialize(writer, value, _declaredContract);
            }

            writer.Flush();
        }
        finally
        {
            writer.Reset(Stream.Null);
        }

        return true;
    }

    public T? Deserialize(ReadOnlySpan<byte> bytes, bool isNull) =>
        isNull ? default : JsonSerializer.Deserialize(WithoutByteOrderMark(bytes), typeInfo);

    private static ReadOnlySpan<byte> WithoutByteOrderMark(ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> mark = "\uFEFF"u8;
        return bytes.StartsWith(mark) ? bytes[mark.Length..] : bytes;
    }

    private static Utf8JsonWriter CreateWriter(JsonSerializerOptions options) => new(Stream.Null, new JsonWriterOptions
    {
        Encoder = options.Encoder,
        Indented = options.WriteIndented,
        IndentCharacter = options.IndentCharacter,
        IndentSize = options.IndentSize,
        NewLine = options.NewLine,
        MaxDepth = options.MaxDepth == 0 ? DefaultDepthMax : options.MaxDepth,
    });

    private static JsonTypeInfo ContractOf(Type own, JsonSerializerOptions options) => options.TryGetTypeInfo(own, out var contract)
        ? EmptyContracts.Checked(contract)
        : throw new NotSupportedException(
            $"JSON for {own} is not known, and writing it as {typeof(T).Name} would drop its properties; "
            + $"add [JsonSerializable(typeof({own.Name}))] to the JsonSerializerContext");
}
