using System.Buffers;
using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.Kafka;
using LogBroker.Server.Settings;
using LogBroker.TestKit;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.EndToEnd.Tests;

/// <summary>All Kafka request handlers on an in-process broker. Requests and responses are serialized, as on a connection.</summary>
internal sealed class AdminListener : IAsyncDisposable
{
    public const string Address = "broker.example:9092";

    private readonly Dictionary<KafkaApi, IKafkaHandler> _handlers;
    private readonly KafkaClient _client = new(NoAuth.Connection(), null, new NameCache(100));

    private AdminListener(Broker broker, EffectiveConfig config)
    {
        Broker = broker;
        _handlers = KafkaHandlers.Of(new KafkaHandlerSettings { Broker = broker, Config = config, Authenticator = NoAuth.Authenticator })
            .ToDictionary(h => h.Api);
    }

    public Broker Broker { get; }

    /// <summary>Opens a single-node cluster on a simulated disk.</summary>
    /// <param name="written">Keys of the node's configuration.</param>
    public static async Task<AdminListener> OpenAsync(params (string Key, string Value)[] written)
    {
        EffectiveConfig? config = ConfigLoader.Load(
            null,
            new Dictionary<string, string>(),
            [.. written.Select(w => new RawConfigValue(w.Key, w.Value, ConfigOrigin.Flag, "test"))],
            out IReadOnlyList<ConfigError> faults);
        Assert.Empty(faults);
        BrokerOptions options = BrokerOptions.From(config!, null, out faults)!;
        Assert.Empty(faults);
        var machine = new SimMachine();
        BrokerSettings settings = ServerNode.SettingsOf(options, null, () => true, Storage.HostSystem.Disk) with
        {
            DataDirectory = "/data",
            DiskHeadroomBytes = 0,
            MetadataSegmentBytes = Limits.SegmentBytesMin,
            KafkaAddress = () => Address,
        };
        Result<Broker> opened = await Broker.OpenAsync(
            settings, new SimDisk(machine), new SimStateStore(machine), TimeProvider.System, NullLoggerFactory.Instance,
            new RecordedFailure());
        Assert.True(opened.IsOk, opened.Error?.ToString());
        return new AdminListener(opened.Value, config!);
    }

    /// <summary>Sends a request and returns its response.</summary>
    public async Task<TResponse> RequestAsync<TResponse>(KafkaApi api, short version, IKafkaMessage request)
        where TResponse : IKafkaMessage<TResponse>
    {
        IKafkaHandler handler = _handlers[api];
        Assert.InRange(version, handler.VersionMin, handler.VersionMax);
        var call = new KafkaCall(new KafkaHeader((short)api, version, 1, "test"), _client, CancellationToken.None);
        await _client.Auth.AdmitAsync(call.Header);
        IKafkaMessage? response = await handler.HandleAsync(new ReadOnlySequence<byte>(Write(request, version)), call);
        ReadOnlyMemory<byte> bytes = Write(response!, version);
        call.End();
        return Read<TResponse>(bytes, version);
    }

    /// <summary>Creates a topic directly on the broker.</summary>
    public async Task<TopicDescription> CreateAsync(string name, int partitions = 1, params (string Key, string Value)[] config)
    {
        Result<TopicDescription> created = await Broker.CreateTopic(
            new CreateTopicCommand(name, partitions, 1, config.ToDictionary(c => c.Key, c => c.Value), "", ValidateOnly: false),
            CancellationToken.None);
        Assert.True(created.IsOk, created.Error?.ToString());
        return created.Value;
    }

    public ValueTask DisposeAsync() => Broker.DisposeAsync();

    private static ReadOnlyMemory<byte> Write(IKafkaMessage message, short version)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        message.Write(ref writer, version);
        return bytes.WrittenMemory;
    }

    private static TResponse Read<TResponse>(ReadOnlyMemory<byte> bytes, short version)
        where TResponse : IKafkaMessage<TResponse>
    {
        var reader = new KafkaReader(new ReadOnlySequence<byte>(bytes));
        TResponse response = TResponse.Read(ref reader, version);
        Assert.Equal(0, reader.Remaining);
        return response;
    }
}
