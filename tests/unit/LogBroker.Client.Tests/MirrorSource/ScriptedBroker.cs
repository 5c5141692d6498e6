using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using LogBroker.Kafka;
using LogBroker.Mirror.Source.Client;
using LogBroker.Mirror.Source.Configuration;

namespace LogBroker.Client.Tests.MirrorSource;

/// <summary>A broker that offers only Kafka 2.1's versions and, like Kafka, closes the connection at any other request.</summary>
internal sealed class ScriptedBroker : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<Socket> _sockets = new();
    private readonly ConcurrentDictionary<KafkaApi, Func<byte[], short, IKafkaMessage?>> _handlers = new();

    public ScriptedBroker()
    {
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        On<ApiVersionsRequest>(_ => new ApiVersionsResponse
        {
            ApiKeys = [.. Versions.Select(api => new ApiVersionsResponse.ApiVersion { ApiKey = (short)api.Key, MaxVersion = api.Value })],
        });
        On<MetadataRequest>(_ => Metadata(leader: 1));
        _ = AcceptAsync();
    }

    public Dictionary<KafkaApi, short> Versions { get; } = new()
    {
        [KafkaApi.Fetch] = 10,
        [KafkaApi.ListOffsets] = 4,
        [KafkaApi.Metadata] = 7,
        [KafkaApi.OffsetFetch] = 5,
        [KafkaApi.FindCoordinator] = 2,
        [KafkaApi.ListGroups] = 2,
        [KafkaApi.SaslHandshake] = 1,
        [KafkaApi.ApiVersions] = 2,
        [KafkaApi.DescribeAcls] = 1,
        [KafkaApi.DescribeConfigs] = 2,
        [KafkaApi.SaslAuthenticate] = 0,
    };

    public int Port { get; }

    public int ConnectionCount => _sockets.Count;

    public SslServerAuthenticationOptions? Tls { get; init; }

    /// <summary>Bytes that are sent instead of every response.</summary>
    public byte[]? RawResponse { get; init; }

    public static SourceOptions OptionsOf(params string[] lines) =>
        new(new JavaProperties("source.properties", Encoding.UTF8.GetBytes(string.Join('\n', lines))));

    public KafkaSource Open(params string[] properties) => new($"127.0.0.1:{Port}", OptionsOf(properties));

    /// <summary>Sets the handler of a request. A null response is never sent.</summary>
    public void On<T>(Func<T, IKafkaMessage?> respond)
        where T : IKafkaMessage<T> => _handlers[Enum.Parse<KafkaApi>(typeof(T).Name[..^"Request".Length])] = (body, version) =>
        {
            var reader = new KafkaReader(new ReadOnlySequence<byte>(body));
            return respond(T.Read(ref reader, version));
        };

    /// <summary>The topic "orders" with one partition. This is broker 1, and the others follow.</summary>
    public MetadataResponse Metadata(int leader, params int[] otherPorts) => new()
    {
        ClusterId = "old",
        Brokers =
        [
            .. otherPorts.Prepend(Port)
                .Select((port, at) => new MetadataResponse.MetadataResponseBroker { NodeId = at + 1, Host = "127.0.0.1", Port = port }),
        ],
        Topics = [new() { Name = "orders", Partitions = [new() { LeaderId = leader, LeaderEpoch = 57, ReplicaNodes = [1, 2] }] }],
    };

    public void CloseConnections() => Array.ForEach([.. _sockets], socket => socket.Dispose());

    public void Dispose()
    {
        _listener.Dispose();
        CloseConnections();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                Socket socket = await _listener.AcceptSocketAsync();
                _sockets.Enqueue(socket);
                _ = ServeAsync(socket);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The test has ended.
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        var network = new NetworkStream(socket, ownsSocket: true);
        await using Stream stream = Tls is null ? network : new SslStream(network);
        try
        {
            await (stream is SslStream secured ? secured.AuthenticateAsServerAsync(Tls!) : Task.CompletedTask);
            while (true)
            {
                byte[] size = new byte[4];
                await stream.ReadExactlyAsync(size);
                byte[] frame = new byte[size[0] == 0 ? BinaryPrimitives.ReadInt32BigEndian(size) : throw new IOException("too large")];
                await stream.ReadExactlyAsync(frame);
                await stream.WriteAsync(RawResponse ?? Respond(frame));
            }
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            // Closes the connection.
        }
    }

    private byte[] Respond(byte[] frame)
    {
        var reader = new KafkaReader(new ReadOnlySequence<byte>(frame));
        var header = KafkaHeader.Read(ref reader);
        var api = (KafkaApi)header.Key;
        if (!Versions.TryGetValue(api, out short max) || header.Version > max)
        {
            throw new IOException("unsupported version");
        }

        if (_handlers[api](frame[(int)reader.Consumed..], header.Version) is not { } response)
        {
            return [];
        }

        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        header.WriteResponse(ref writer);
        response.Write(ref writer, header.Version);
        return [.. BitConverter.GetBytes(IPAddress.HostToNetworkOrder(bytes.WrittenCount)), .. bytes.WrittenSpan];
    }
}
