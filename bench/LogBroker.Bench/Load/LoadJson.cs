using System.Text.Json;
using System.Text.Json.Serialization;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Load;

/// <summary>The JSON format of scenarios and results between the harness and its load programs. A result is one line.</summary>
public static class LoadJson
{
    private static readonly JsonSerializerOptions Options = new()
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new JsonStringEnumConverter() },
    };

    /// <summary>Serializes to one line.</summary>
    public static string Write<T>(T value) => JsonSerializer.Serialize(value, Options);

    /// <summary>Reads a whole text.</summary>
    /// <exception cref="BenchException">The JSON is invalid.</exception>
    public static T Read<T>(string text)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(text, Options) ?? throw new BenchException($"null is no {typeof(T).Name}");
        }
        catch (JsonException e)
        {
            throw new BenchException($"not the JSON of a {typeof(T).Name}: {e.Message}", e);
        }
    }

    /// <summary>Parses the last non-blank line of a load program's output.</summary>
    /// <exception cref="BenchException">The JSON is invalid; the message carries the end of the output.</exception>
    public static T ReadLastLine<T>(string output)
    {
        string last = output.Split('\n').LastOrDefault(l => !string.IsNullOrWhiteSpace(l)) ?? string.Empty;
        try
        {
            return Read<T>(last);
        }
        catch (BenchException e)
        {
            string tail = output.Length <= 2000 ? output : output[^2000..];
            throw new BenchException($"the load program printed no result; it printed: {tail}", e);
        }
    }
}
