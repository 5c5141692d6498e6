using System.Buffers.Text;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;

namespace LogBroker.HttpApi;

/// <summary>A request to a route of the HTTP API, and the parameters that several routes have.</summary>
/// <param name="Api">The session and the query.</param>
/// <param name="Names">The names in the path, in order.</param>
/// <param name="Bodies">Reads the body.</param>
/// <param name="Refusals">Logs the lines that a topic has refused.</param>
internal sealed record HttpCall(ApiCall Api, string[] Names, RequestBodies Bodies, RefusalLog Refusals)
{
    public HttpContext Context => Api.Exchange.Context;

    public LogBrokerClient Client => Api.Client;

    public CancellationToken Cancellation => Api.Cancellation;

    /// <summary>The topic of the path.</summary>
    public string Topic
    {
        get
        {
            Check.Topic(Names[0]);
            return Names[0];
        }
    }

    /// <summary>The key of the query; null if it has none, which is not the same as an empty one.</summary>
    public byte[]? Key
    {
        get
        {
            string? text = Context.Request.Query["key"];
            if (Api.Text("keyBase64")?.Replace(' ', '+') is not { } base64)
            {
                return text is null ? null : Encoding.UTF8.GetBytes(text);
            }

            return text is null && Base64.IsValid(base64)
                ? Convert.FromBase64String(base64)
                : throw new ArgumentException($"keyBase64 is {ShownValue.Of(base64)}; it must be Base64, and given without key");
        }
    }

    /// <summary>The partitions to read, separated by commas; null for all.</summary>
    public int[]? Partitions => Api.Text("partition")?.Split(',').Select(PartitionOf).Distinct().ToArray();

    /// <summary>The partitioner that the query names, or null.</summary>
    public IPartitioner? Partitioner => Api.Text("partitioner") is { } name
        ? StockPartitioners.Find(name) ?? throw new ArgumentException(
            $"partitioner is {ShownValue.Of(name)}; it must be one of {string.Join(", ", StockPartitioners.Names)}")
        : null;

    /// <summary>A parameter that is true, false, or given without a value for true.</summary>
    public bool? Flag(string name) => (string?)Context.Request.Query[name] switch
    {
        null => null,
        "" or "true" => true,
        "false" => false,
        var text => throw new ArgumentException($"{name} is {ShownValue.Of(text)}; it must be true or false"),
    };

    /// <summary>A position as the command line writes it. A plus that was not escaped arrives as a space, as in <c>from=+10</c>.</summary>
    public Position? PositionOf(string name)
    {
        if (Api.Text(name) is not { } text)
        {
            return null;
        }

        int space = text.LastIndexOf(' ');
        return space >= 0 && Position.TryParse($"{text[..space]}+{text[(space + 1)..]}", out Position withPlus, Api.Time)
            ? withPlus
            : Position.Parse(text, Api.Time);
    }

    /// <summary>The encoder of the subject that a parameter names; null without the parameter.</summary>
    public async Task<SchemaEncoder?> EncoderAsync(string parameter, int version = SchemaVersion.Latest, string? message = null)
    {
        if (Api.Text(parameter) is not { } subject)
        {
            return null;
        }

        SchemaVersionDescription found = await Client.Schemas.GetVersionAsync(subject, version, cancellationToken: Cancellation);
        var schema = new LoadedSchema(found.Resolved);
        return schema.CheckMessageName(message) is { } problem
            ? throw new ArgumentException($"{ShownValue.Of(subject)}: {problem}")
            : new SchemaEncoder(schema, found.Version, message);
    }

    private static int PartitionOf(string text) => text.All(char.IsAsciiDigit) && int.TryParse(text, out int partition)
        ? partition
        : throw new ArgumentException($"partition has {ShownValue.Of(text)}; it must be whole numbers from 0, separated by commas");
}
