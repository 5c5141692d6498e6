using LogBroker.Protocol;
using Microsoft.AspNetCore.Http;

namespace LogBroker.HttpApi;

/// <summary>A route of the HTTP API. A segment of its path in braces stands for a name.</summary>
internal sealed record HttpRoute(string Method, string Path, Func<HttpCall, Task> Serve, IReadOnlyList<string> Parameters)
{
    private readonly string[] _segments = Path.Split('/');

    /// <summary>True when the route waits for records or jobs. It has no time limit, and ends when the node stops.</summary>
    public bool IsStream { get; init; }

    /// <summary>The time limit of a route that is not a stream.</summary>
    public TimeSpan TimeLimit { get; init; } = ApiErrors.CallTimeout;

    /// <summary>Returns the names in a request's path, or null if it is not this route's.</summary>
    public string[]? Match(string[] segments)
    {
        if (segments.Length != _segments.Length || _segments.Zip(segments).Any(s => !s.First.StartsWith('{') && s.First != s.Second))
        {
            return null;
        }

        return [.. segments.Where((_, i) => _segments[i].StartsWith('{')).Select(Uri.UnescapeDataString)];
    }

    /// <summary>Rejects unknown parameters, because a misspelt filter or key must not go unnoticed.</summary>
    public void CheckParameters(IQueryCollection query)
    {
        foreach (var (name, values) in query)
        {
            if (!Parameters.Contains(name))
            {
                string known = Parameters.Count == 0 ? "none" : string.Join(", ", Parameters);
                throw new ArgumentException($"unknown parameter {ShownValue.Of(name)}; this route takes {known}");
            }

            if (values.Count > 1 && name != "header")
            {
                throw new ArgumentException($"the parameter {name} is given {values.Count} times; give it once");
            }
        }
    }
}

/// <summary>The routes under /v1. Their names do not change, and openapi.json describes them.</summary>
internal static class HttpRoutes
{
    private const string Document = "openapi.json";
    private const string Job = "/v1/queues/{queue}/jobs/{receipt}";

    private static readonly string[] OfWrites = ["partition", "partitioner", "schema", "schemaVersion", "message", "keySchema"];

    public static IReadOnlyList<HttpRoute> All { get; } =
    [
        new("POST", "/v1/topics/{topic}/records", RecordWrites.WriteJsonAsync, ["keepPartitions", .. OfWrites]),
        new("POST", "/v1/topics/{topic}/records/raw", RecordWrites.WriteRawAsync,
            ["key", "keyBase64", "header", "keepHeaders", .. OfWrites]),
        new("POST", "/v1/topics/{topic}/records/lines", LineWrites.WriteAsync, ["keyField", "header", "keepHeaders", .. OfWrites])
        {
            // A large body on a slow link would fail each time that it is sent. Each call to the cluster has its own limit.
            TimeLimit = Timeout.InfiniteTimeSpan,
        },
        new("GET", "/v1/topics/{topic}/records", RecordReads.ReadAsync, ["from", "until", "partition", "filter", "limit", "decode"])
        {
            IsStream = true,
        },
        new("GET", "/v1/topics/{topic}/events", EventStream.FollowAsync, ["from", "partition", "filter", "decode", "lastEventId"])
        {
            IsStream = true,
        },
        new("GET", "/v1/tables/{topic}", RecordReads.GetAsync, ["key", "keyBase64", "keySchema", "partitioner", "linearizable", "decode"]),
        new("POST", "/v1/queues/{queue}/jobs", JobTaking.TakeAsync, ["wait", "decode"]) { IsStream = true },
        new("POST", Job + "/accept", JobSettling.AcceptAsync, []),
        new("POST", Job + "/retry", JobSettling.RetryAsync, ["delay", "reason"]),
        new("POST", Job + "/reject", JobSettling.RejectAsync, ["reason"]),
        new("POST", Job + "/renew", JobSettling.RenewAsync, []),
        new("GET", "/v1/openapi.json", DescribeAsync, []),
    ];

    /// <summary>Returns the route of a request, and the names in its path.</summary>
    public static (HttpRoute Route, string[] Names) Find(HttpContext context, string path)
    {
        string[] segments = path.Split('/');
        List<string> methods = [];
        foreach (HttpRoute route in All)
        {
            if (route.Match(segments) is not { } names)
            {
                continue;
            }

            if (route.Method == context.Request.Method)
            {
                return (route, names);
            }

            methods.Add(route.Method);
        }

        if (methods.Count == 0)
        {
            throw new HttpApiException(
                StatusCodes.Status404NotFound, "UNKNOWN_ROUTE", $"there is no route {ShownValue.Of(path)}; /v1/openapi.json lists all");
        }

        context.Response.Headers.Allow = string.Join(", ", methods);
        throw new HttpApiException(
            StatusCodes.Status405MethodNotAllowed, "UNKNOWN_ROUTE", $"this route takes only {string.Join(" and ", methods)}");
    }

    private static async Task DescribeAsync(HttpCall call)
    {
        await using Stream document = typeof(HttpRoutes).Assembly.GetManifestResourceStream(Document)!;
        call.Context.Response.ContentType = HttpResponses.Json;
        await document.CopyToAsync(call.Context.Response.Body, call.Cancellation);
    }
}
