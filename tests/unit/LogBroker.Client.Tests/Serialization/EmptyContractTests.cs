using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace LogBroker.Client.Tests;

/// <summary>Keys that were tuples were all written as {}, so one customer got another's address.</summary>
public sealed partial class EmptyContractTests
{
    internal interface IMarker;

    [Fact]
    public void ATypeOfWhichEverythingWouldBeDroppedIsRefusedAtAnyDepth()
    {
        AssertRefused(() => Serde.Json<(string, int)>());
        AssertRefused(() => Serde.Json<(string, int)?>());
        AssertRefused(() => Serde.Json<Holder<Holder<(string, int)>>>());
        AssertRefused(() => Serde.Json<Dictionary<string, List<(string, int)[]>>>());
        AssertRefused(() => Serde.Json<PrivateId>());
        AssertRefused(() => Serde.Json<FieldAndIgnoredProperty>());
        AssertRefused(() => Serde.Json<Shape>());
        AssertRefused(() => Serde.Json(Generated.Default.HolderValueTupleStringInt32));
    }

    [Fact]
    public void AValueWhoseOwnTypeWouldBeDroppedIsRefusedWhenItIsWritten()
    {
        AssertRefused(() => Write<object>(("north", 1)));
        AssertRefused(() => Write(new Dictionary<string, object> { ["id"] = new Holder<(string, int)?>(("north", 1)) }));
        AssertRefused(() => Write<IMarker>(new FieldAndIgnoredProperty()));
        AssertRefused(() => Write(new Holder<IMarker>(new Placed(5))));
        AssertRefused(() => Write<Ping>(new Placed(5)));
        AssertRefused(() => Write(Serde.Json(Generated.Default.Ping), new Placed(5)));
        AssertRefused(() => Serde.Json<IMarker>().ForKeys().Serialize(new Placed(5), new ArrayBufferWriter<byte>()));
    }

    [Fact]
    public void TypesThatLoseNothingOrOnlyWhatTheyIgnoreKeepTheirBytes()
    {
        Assert.Equal("{}", Write(new Ping()));
        Assert.Equal("{}", Write(new Ignoring(("north", 1))));
        Assert.Equal("""{"total":5}""", Write<IMarker>(new Placed(5)));
        Assert.Equal("""{"value":{}}""", Write(new Holder<IMarker>(new Ping())));
        Assert.Equal("""{"value":{"total":5}}""", Write(new Holder<object>(new Placed(5))));
        Assert.Equal("""{"item1":"north","item2":1}""", Write(Tuple.Create("north", 1)));
        Assert.Equal("""{"id":"north/1","next":null}""", Write(new Converted(("north", 1), null)));
        var withFields = new JsonSerializerOptions { IncludeFields = true };
        Assert.Equal("""{"Item1":"north","Item2":1}""", Write(Serde.Json<(string, int)>(withFields), ("north", 1)));
        Assert.Equal("{}", Write(Serde.Json(SerializationOnly.Default.Ping), new Ping()));
        Assert.Equal("""{"Total":5}""", Write(Serde.Json(SerializationOnly.Default.Placed), new Placed(5)));
    }

    private static void AssertRefused(Func<object> use) =>
        Assert.Contains("IncludeFields", Assert.Throws<NotSupportedException>(use).Message);

    private static string Write<T>(T value) => Write(Serde.Json<T>(), value);

    private static string Write<T>(ISerde<T> serde, T value)
    {
        var output = new ArrayBufferWriter<byte>();
        Assert.True(serde.Serialize(value, output));
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    internal sealed record Holder<T>(T Value);

    internal record Ping : IMarker;

    internal sealed record Placed(int Total) : Ping;

    internal sealed record Ignoring([property: JsonIgnore] (string, int) Id);

    internal sealed record Converted([property: JsonConverter(typeof(IdConverter))] (string, int) Id, Converted? Next);

    internal readonly struct PrivateId(int id)
    {
        public override string ToString() => $"{id}";
    }

    internal sealed class FieldAndIgnoredProperty : IMarker
    {
        public int Id = 1;

        [JsonIgnore]
        public bool IsNew => Id == 0;
    }

    [JsonDerivedType(typeof(Circle), "circle")]
    internal abstract class Shape;

    internal sealed class Circle : Shape
    {
        public int Radius = 1;
    }

    internal sealed class IdConverter : JsonConverter<(string, int)>
    {
        public override (string, int) Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, (string, int) value, JsonSerializerOptions options) =>
            writer.WriteStringValue($"{value.Item1}/{value.Item2}");
    }

    [JsonSerializable(typeof(Holder<(string, int)>))]
    [JsonSerializable(typeof(Ping))]
    internal sealed partial class Generated : JsonSerializerContext;

    [JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Serialization)]
    [JsonSerializable(typeof(Ping))]
    [JsonSerializable(typeof(Placed))]
    internal sealed partial class SerializationOnly : JsonSerializerContext;
}
