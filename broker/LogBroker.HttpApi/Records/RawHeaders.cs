using System.Text;
using LogBroker.Protocol;

namespace LogBroker.HttpApi;

/// <summary>The headers of a raw record: those in the query, and those of the request that the query names.</summary>
internal static class RawHeaders
{
    /// <summary>Parts of the names of headers that carry a secret itself, unlike a signature.</summary>
    private static readonly string[] SecretNames = ["authorization", "cookie", "token", "secret", "password", "api-key", "apikey", "jwt"];

    public static RecordHeader[] Of(HttpCall call)
    {
        string[] kept = (call.Api.Text("keepHeaders") ?? "").Split(',', StringSplitOptions.TrimEntries);
        if (Array.Find(kept, name => SecretNames.Any(part => name.Contains(part, StringComparison.OrdinalIgnoreCase))) is { } secret)
        {
            throw new ArgumentException($"keepHeaders has {ShownValue.Of(secret)}, and credentials are never stored; leave it out");
        }

        return
        [
            .. call.Context.Request.Query["header"].Select(Parse),
            .. from name in kept.Distinct(StringComparer.OrdinalIgnoreCase)
               from value in call.Context.Request.Headers[name].ToArray()
               select new RecordHeader(name, Encoding.UTF8.GetBytes(value)),
        ];
    }

    private static RecordHeader Parse(string? text) => text?.Split(':', 2) is [var key, var value]
        ? new RecordHeader(key, Encoding.UTF8.GetBytes(value))
        : throw new ArgumentException($"header is {ShownValue.Of(text ?? "")}; it must be NAME:VALUE");
}
