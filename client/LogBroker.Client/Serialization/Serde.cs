using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace LogBroker.Client;

/// <summary>The built-in serializers. All are thread-safe.</summary>
public static class Serde
{
    private const string NeedsReflection = "JSON by reflection is not safe for trimming or AOT; pass a JsonTypeInfo<T> instead.";

    private static JsonSerializerOptions? _defaultJson;

    /// <summary>Bytes without conversion; null stays null. Reading copies them.</summary>
    public static ISerde<byte[]?> Bytes { get; } = new BytesSerde();

    /// <summary>Bytes without conversion; null is read as empty. Reading copies them.</summary>
    public static ISerde<ReadOnlyMemory<byte>> Memory { get; } = new MemorySerde();

    /// <summary>UTF-8; null stays null. Invalid UTF-8 is rejected.</summary>
    public static ISerde<string?> String { get; } = new StringSerde();

    /// <summary>Four bytes, big-endian.</summary>
    public static ISerde<int> Int32 { get; } = new Int32Serde();

    /// <summary>Eight bytes, big-endian.</summary>
    public static ISerde<long> Int64 { get; } = new Int64Serde();

    /// <summary>Always null, for records without keys. Reading ignores the bytes.</summary>
    public static ISerde<Nothing> Null { get; } = new NullSerde();

    /// <summary>JSON through the source generator, which makes it trim- and AOT-clean. A null reference is a null value.</summary>
    /// <exception cref="NotSupportedException">JSON would drop all data of the type or of a part, such as a tuple.</exception>
    public static ISerde<T?> Json<T>(JsonTypeInfo<T> typeInfo) => new JsonSerde<T>(typeInfo);

    /// <summary>JSON by reflection. A null reference is a null value: where there are tombstones, make the type nullable.</summary>
    /// <param name="options">
    /// Null for those of ASP.NET Core: names are written in camel case and read in any case. In addition, <c>$type</c> need not be first.
    /// </param>
    /// <exception cref="NotSupportedException">JSON would drop all data of the type or of a part, such as a tuple.</exception>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static ISerde<T> Json<T>(JsonSerializerOptions? options = null)
    {
        _defaultJson ??= new JsonSerializerOptions(JsonSerializerOptions.Web) { AllowOutOfOrderMetadataProperties = true };
        options ??= _defaultJson;
        options.MakeReadOnly(populateMissingResolver: true);
        return new JsonSerde<T>((JsonTypeInfo<T>)options.GetTypeInfo(typeof(T)))!;
    }

    /// <summary>The default format of byte[], ReadOnlyMemory, string, int, long and <see cref="Nothing"/>; null for other types.</summary>
    public static ISerde<T>? Find<T>()
    {
        object? serde = typeof(T) == typeof(byte[]) ? Bytes
            : typeof(T) == typeof(ReadOnlyMemory<byte>) ? Memory
            : typeof(T) == typeof(string) ? String
            : typeof(T) == typeof(int) ? Int32
            : typeof(T) == typeof(long) ? Int64
            : typeof(T) == typeof(Nothing) ? Null
            : null;
        return serde as ISerde<T>;
    }

    /// <exception cref="NotSupportedException">There is no default for the type.</exception>
    internal static ISerde<T> Default<T>() => Find<T>() ?? throw new NotSupportedException(
        $"there is no default serializer for {typeof(T)}; pass one, for example Serde.Json<{typeof(T).Name}>() "
        + $"or Serde.Json(MyJsonContext.Default.{typeof(T).Name})");
}

/// <summary>The type of an absent key or value. It has one value.</summary>
public readonly record struct Nothing;
