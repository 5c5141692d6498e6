using System.Buffers;
using LogBroker.KafkaWire;

namespace LogBroker.Kafka.Compare;

/// <summary>A request of a scenario, and its result.</summary>
/// <param name="What">A description of the request.</param>
/// <param name="Request">Its API and version.</param>
internal sealed record ScenarioStep(string What, string Request)
{
    /// <summary>The response, or null if there was none.</summary>
    public object? Response { get; set; }

    /// <summary>Describes what happened instead of a response.</summary>
    public string Outcome { get; set; } = "";
}

/// <summary>
/// One run of a scenario against a broker. Sends requests in the versions of one level, and records the responses to compare. Topics and
/// groups get unique names, so that scenarios do not interfere. Requests on different connections may be in flight together.
/// </summary>
internal sealed class Scenario : IAsyncDisposable
{
    private readonly string _address;
    private readonly IReadOnlyDictionary<short, (short Min, short Max)> _offered;
    private readonly Dictionary<string, KafkaConnection> _connections = [];
    private readonly List<ScenarioStep> _steps = [];

    private Scenario(string address, string suffix, VersionLevel level, IReadOnlyDictionary<short, (short Min, short Max)> offered)
    {
        _address = address;
        _offered = offered;
        Suffix = suffix;
        Level = level;
        Stage = new ScenarioStage(this);
    }

    public VersionLevel Level { get; }

    /// <summary>The suffix of every topic and group name in this run.</summary>
    public string Suffix { get; }

    /// <summary>Creates the scenario's topics and looks up their ids and epochs.</summary>
    public ScenarioStage Stage { get; }

    /// <summary>The first record timestamp. It is in the past, so that it cannot be mistaken for the broker's time.</summary>
    public long BaseMs { get; } = DateTimeOffset.UtcNow.AddHours(-2).ToUnixTimeMilliseconds();

    public IReadOnlyList<ScenarioStep> Steps => _steps;

    /// <summary>Begins a scenario.</summary>
    /// <param name="address">HOST:PORT of the broker.</param>
    /// <param name="name">The scenario's name.</param>
    /// <param name="level">The API versions to use.</param>
    public static async Task<Scenario> OpenAsync(string address, string name, VersionLevel level)
    {
        await using var connection = await KafkaConnection.OpenAsync(address);
        var versions = await connection.RequestAsync<ApiVersionsResponse>(new ApiVersionsRequest(), 0);
        var offered = versions.ApiKeys.ToDictionary(k => k.ApiKey, k => (k.MinVersion, k.MaxVersion));
        return new Scenario(address, $"-{name}-{level.ToString().ToLowerInvariant()}", level, offered);
    }

    /// <summary>Makes a name unique to this run.</summary>
    public string Name(string name) => name + Suffix;

    /// <summary>The version of an API that this run uses.</summary>
    public short VersionOf(KafkaApi api) => Versions.Of(api, Level);

    /// <summary>Sends a request and records the response. Returns an empty message if the broker closes the connection.</summary>
    /// <param name="what">A description of the request.</param>
    /// <param name="request">The request.</param>
    /// <param name="version">Its version; that of the level when null.</param>
    /// <param name="responseVersion">The version of the response, where it differs.</param>
    /// <param name="on">The connection; a new name opens one.</param>
    public async Task<T> CallAsync<T>(
        string what, IKafkaMessage request, short? version = null, short? responseVersion = null, string on = "first")
        where T : class, IKafkaMessage<T>, new()
    {
        var api = Exchange.ApiOf(request);
        short sent = version ?? VersionOf(api);
        var step = new ScenarioStep(what, $"{api} {sent}");
        _steps.Add(step);
        if (!IsOffered(api, sent) && responseVersion is null)
        {
            step.Outcome = "this version is not offered";
            return new T();
        }

        try
        {
            var response = await Exchange.CallAsync<T>(await ConnectionAsync(on), request, sent, responseVersion ?? sent);
            step.Response = response;
            if (response is null)
            {
                await CloseAsync(on);
                step.Outcome = "closed without an answer";
            }

            return response ?? new T();
        }
        catch (Exception e) when (e is OperationCanceledException or KafkaFormatException)
        {
            await CloseAsync(on);
            step.Outcome = e is KafkaFormatException ? e.Message : "no answer";
            return new T();
        }
    }

    /// <summary>Repeats a request until the response has settled, and records the last response.</summary>
    public async Task<T> PollAsync<T>(string what, IKafkaMessage request, Func<T, bool> isSettled, string on = "first")
        where T : class, IKafkaMessage<T>, new()
    {
        short version = VersionOf(Exchange.ApiOf(request));
        if (IsOffered(Exchange.ApiOf(request), version))
        {
            await ScenarioStage.TryUntilAsync(async () => isSettled(await QuietAsync<T>(request, version)));
        }

        return await CallAsync<T>(what, request, on: on);
    }

    /// <summary>Retries a request with side effects while its response calls for a retry, and records the last response.</summary>
    public async Task<T> RetryAsync<T>(string what, IKafkaMessage request, Func<T, bool> mustRepeat)
        where T : class, IKafkaMessage<T>, new()
    {
        (int before, T response) = (_steps.Count, new T());
        await ScenarioStage.TryUntilAsync(async () =>
        {
            _steps.RemoveRange(before, _steps.Count - before);
            return !mustRepeat(response = await CallAsync<T>(what, request));
        });
        return response;
    }

    /// <summary>Sends malformed bytes or a request without a response, and records the broker's reaction.</summary>
    public async Task SendAsync(string what, byte[] bytes)
    {
        const int ProbeId = 77;
        var step = new ScenarioStep(what, "bytes");
        _steps.Add(step);
        await using var connection = await KafkaConnection.OpenAsync(_address);
        await Exchange.TrySendAsync(connection, bytes);

        // The broker responds to this probe unless it has closed the connection.
        await Exchange.TrySendAsync(connection, Exchange.FrameOf(new ApiVersionsRequest(), 0, ProbeId));
        byte[]? response = await connection.ReceiveFrameAsync();
        step.Outcome = response is null ? "closed without an answer"
            : Exchange.CorrelationOf(response) == ProbeId ? "no answer, and the connection goes on"
            : "answered";
    }

    /// <summary>Sends a request without recording the response. Returns an empty message if the broker does not respond.</summary>
    public async Task<T> QuietAsync<T>(IKafkaMessage request, short version)
        where T : class, IKafkaMessage<T>, new()
    {
        const string Connection = "quiet";
        if (!IsOffered(Exchange.ApiOf(request), version))
        {
            return new T();
        }

        var response = await Exchange.CallAsync<T>(await ConnectionAsync(Connection), request, version, version);
        if (response is null)
        {
            await CloseAsync(Connection);
        }

        return response ?? new T();
    }

    /// <summary>Batches as a field of a request.</summary>
    public static KafkaRecords RecordsOf(byte[] batches) => new(new ReadOnlySequence<byte>(batches));

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections.Values)
        {
            await connection.DisposeAsync();
        }
    }

    /// <summary>Whether the broker advertises this version of an API.</summary>
    public bool IsOffered(KafkaApi api, short version) =>
        _offered.TryGetValue((short)api, out var range) && version >= range.Min && version <= range.Max;

    private async Task<KafkaConnection> ConnectionAsync(string name)
    {
        if (!_connections.TryGetValue(name, out var connection))
        {
            _connections[name] = connection = await KafkaConnection.OpenAsync(_address);
        }

        return connection;
    }

    private async Task CloseAsync(string connection)
    {
        if (_connections.Remove(connection, out var closed))
        {
            await closed.DisposeAsync();
        }
    }
}
