using System.Buffers;
using LogBroker.KafkaWire;

namespace LogBroker.Kafka.Compare;

/// <summary>A question of a scenario, and what came back.</summary>
/// <param name="What">The question in words.</param>
/// <param name="Request">The API and version that it was asked in.</param>
internal sealed record ScenarioStep(string What, string Request)
{
    /// <summary>The answer; null when there was none.</summary>
    public object? Answer { get; set; }

    /// <summary>What happened instead of an answer.</summary>
    public string Outcome { get; set; } = "";
}

/// <summary>
/// One playing of a scenario against a broker: asks in the versions of a level, and keeps the answers that count. Topics and groups have
/// names of their own, so that scenarios do not meet. Requests on different connections may be under way together.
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

    /// <summary>What is behind each name of this playing.</summary>
    public string Suffix { get; }

    /// <summary>Topics, and what must be known of them.</summary>
    public ScenarioStage Stage { get; }

    /// <summary>The first timestamp of records: some time ago, so that it is not taken for the broker's clock.</summary>
    public long BaseMs { get; } = DateTimeOffset.UtcNow.AddHours(-2).ToUnixTimeMilliseconds();

    public IReadOnlyList<ScenarioStep> Steps => _steps;

    /// <summary>Begins a scenario.</summary>
    /// <param name="address">HOST:PORT of the broker.</param>
    /// <param name="name">The scenario's name.</param>
    /// <param name="level">The versions to ask in.</param>
    public static async Task<Scenario> OpenAsync(string address, string name, VersionLevel level)
    {
        await using var connection = await KafkaConnection.OpenAsync(address);
        var versions = await connection.AskAsync<ApiVersionsResponse>(new ApiVersionsRequest(), 0);
        var offered = versions.ApiKeys.ToDictionary(k => k.ApiKey, k => (k.MinVersion, k.MaxVersion));
        return new Scenario(address, $"-{name}-{level.ToString().ToLowerInvariant()}", level, offered);
    }

    /// <summary>A name of this playing.</summary>
    public string Name(string name) => name + Suffix;

    /// <summary>The version in which this scenario asks an API.</summary>
    public short VersionOf(KafkaApi api) => Versions.Of(api, Level);

    /// <summary>Asks, and keeps the answer. What comes back when the broker closed the connection is an empty message.</summary>
    /// <param name="what">The question in words.</param>
    /// <param name="request">The request.</param>
    /// <param name="version">Its version; that of the level when null.</param>
    /// <param name="answerVersion">The version of the answer, where it differs.</param>
    /// <param name="on">The connection; a new name opens one.</param>
    public async Task<T> AskAsync<T>(
        string what, IKafkaMessage request, short? version = null, short? answerVersion = null, string on = "first")
        where T : class, IKafkaMessage<T>, new()
    {
        var api = Exchange.ApiOf(request);
        short asked = version ?? VersionOf(api);
        var step = new ScenarioStep(what, $"{api} {asked}");
        _steps.Add(step);
        if (!IsOffered(api, asked) && answerVersion is null)
        {
            step.Outcome = "this version is not offered";
            return new T();
        }

        try
        {
            var response = await Exchange.AskAsync<T>(await ConnectionAsync(on), request, asked, answerVersion ?? asked);
            step.Answer = response;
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

    /// <summary>Asks until the answer is as it will stay, and keeps the last.</summary>
    public async Task<T> AskUntilAsync<T>(string what, IKafkaMessage request, Func<T, bool> isSettled, string on = "first")
        where T : class, IKafkaMessage<T>, new()
    {
        short version = VersionOf(Exchange.ApiOf(request));
        if (IsOffered(Exchange.ApiOf(request), version))
        {
            await ScenarioStage.TryUntilAsync(async () => isSettled(await QuietAsync<T>(request, version)));
        }

        return await AskAsync<T>(what, request, on: on);
    }

    /// <summary>Repeats a request that changes something while its response says so, and keeps the last.</summary>
    public async Task<T> AskAgainAsync<T>(string what, IKafkaMessage request, Func<T, bool> mustRepeat)
        where T : class, IKafkaMessage<T>, new()
    {
        (int before, T response) = (_steps.Count, new T());
        await ScenarioStage.TryUntilAsync(async () =>
        {
            _steps.RemoveRange(before, _steps.Count - before);
            return !mustRepeat(response = await AskAsync<T>(what, request));
        });
        return response;
    }

    /// <summary>Sends bytes that are no request, or none that is answered, and notes what happens.</summary>
    public async Task SendAsync(string what, byte[] bytes)
    {
        const int Sign = 77;
        var step = new ScenarioStep(what, "bytes");
        _steps.Add(step);
        await using var connection = await KafkaConnection.OpenAsync(_address);
        await Exchange.TrySendAsync(connection, bytes);

        // Whoever is still there answers this; whoever closed the connection does not.
        await Exchange.TrySendAsync(connection, Exchange.FrameOf(new ApiVersionsRequest(), 0, Sign));
        byte[]? response = await connection.ReceiveFrameAsync();
        step.Outcome = response is null ? "closed without an answer"
            : Exchange.CorrelationOf(response) == Sign ? "no answer, and the connection goes on"
            : "answered";
    }

    /// <summary>Asks without keeping the answer; an empty message when the broker does not answer.</summary>
    public async Task<T> QuietAsync<T>(IKafkaMessage request, short version)
        where T : class, IKafkaMessage<T>, new()
    {
        const string Connection = "quiet";
        if (!IsOffered(Exchange.ApiOf(request), version))
        {
            return new T();
        }

        var response = await Exchange.AskAsync<T>(await ConnectionAsync(Connection), request, version, version);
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

    /// <summary>Whether the broker says that it reads a version.</summary>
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
