using System.Net;
using System.Runtime.CompilerServices;
using LogBroker.HttpApi;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;
using LogBroker.Server.Settings;
using LogBroker.WebConsole;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Http;

/// <summary>The node as the web console and the record routes see it. Thread-safe.</summary>
internal sealed class ConsoleHost(BrokerOptions options, Authenticator auth, Func<GrpcPort?> grpc) : IConsoleHost
{
    public int NodeId => (int)options.Config.Number(ConfigTable.NodeId);

    public string Version => ServerVersion.Text;

    /// <summary>The client id with which a caller's connection counts against the quotas of its user; null if it does not.</summary>
    public string? QuotaClientId { get; init; }

    /// <summary>
    /// True if unary calls to this node skip the socket. The console's do not: it asks all nodes at once, and a handler that runs on the
    /// caller's thread would delay the other requests.
    /// </summary>
    public bool CallsInProcess { get; init; }

    public IReadOnlyList<string> Methods =>
        options.Security.DefaultListener.Security is { AllowsAnonymous: false } security ? security.Accepted(auth.Options.Methods) : [];

    public IEnumerable<(string Key, string Value, string Documentation)> OptionalTopicSettings =>
        TopicConfigKeys.Optional.Select(key => (key.Key, key.Show(options.Defaults.Topic), key.Documentation));

    /// <summary>Loads the console. Not inlined, because compiling the caller would then load the console assembly.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static LoadedRoutes Start(BrokerOptions options, Authenticator auth, Func<GrpcPort?> grpc, ILoggerFactory loggers)
    {
        var console = new ConsoleApplication(new ConsoleHost(options, auth, grpc), auth.Time, loggers.CreateLogger("LogBroker.Console"));
        return new LoadedRoutes(console.ServeAsync, console.DrainAsync, console);
    }

    /// <summary>The same for the record routes. Half of the port's connections may wait or stream, so that the others find room.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static LoadedRoutes StartRecords(BrokerOptions options, Authenticator auth, Func<GrpcPort?> grpc, ILoggerFactory loggers)
    {
        var limits = new HttpApiLimits(
            BodyBytesMax: (int)options.Config.Number(HttpKeys.MaxBodyBytes),
            StreamsMax: (int)Math.Max(1, options.Config.Number(ConfigTable.MaxHttpConnections) / 2));
        var host = new ConsoleHost(options, auth, grpc) { QuotaClientId = HttpApiApplication.ClientId, CallsInProcess = true };
        var records = new HttpApiApplication(host, limits, auth.Time, loggers.CreateLogger("LogBroker.HttpApi"));
        return new LoadedRoutes(records.ServeAsync, records.DrainAsync, records);
    }

    public bool IsSuperUser(string user) => auth.Options.SuperUsers.Contains(user);

    public NodeEndpoint? FindEndpoint()
    {
        if (grpc() is not var (advertised, bound, kafka, inProcess))
        {
            return null;
        }

        bool isWildcard = HostPort.IsEveryInterface(bound.Address);
        string direct = $"{(isWildcard ? new IPEndPoint(IPAddress.Loopback, bound.Port) : bound)}";
        var endpoint = new NodeEndpoint(advertised, direct, UsesTls: false, AuthorityFile: null)
        {
            Kafka = kafka,
            KafkaProtocol = options.Security.DefaultListener.Security.KafkaName,
        };
        if (CallsInProcess && inProcess is not null)
        {
            endpoint = endpoint with
            {
                ConnectInProcess =
                    () => inProcess.Server.ConnectInProcess(new ClientConnection(auth, ListenerKind.Grpc, IPAddress.Loopback)),
                FindTopic = name => ShapeOf(inProcess, name),
            };
        }

        // The certificate is valid for the advertised host, but not necessarily for others.
        return options.Security.EncryptsClients
            ? endpoint with { Direct = advertised, UsesTls = true, AuthorityFile = OwnAuthority() }
            : endpoint;
    }

    public async Task<Result<IConsoleUser>> SignInAsync(HttpContext request, string authorization)
    {
        Result<Caller> caller = await HeaderAuth.AuthenticateAsync(
            request.Features, request.Features.GetRequiredFeature<ClientConnection>(), authorization);
        return caller.IsOk ? new HttpUser(caller.Value, authorization) : caller.Error;
    }

    public async Task<Result<IConsoleUser>> AuthenticateAsync(HttpContext request)
    {
        if (await request.Features.GetRequiredFeature<ClientConnection>().ApplyAddressQuotasAsync() is { } tooMany)
        {
            return new BrokerError(ErrorCode.Busy, tooMany);
        }

        Result<Caller> caller = await HeaderAuth.CallerOfAsync(request.Features);
        if (caller.IsOk && QuotaClientId is { } clientId && auth.Options.Authenticates
            && await caller.Value.Connection.ApplyClientQuotasAsync(caller.Value, clientId) is { } tooManyOfUser)
        {
            return new BrokerError(ErrorCode.Busy, tooManyOfUser);
        }

        return caller.IsOk ? new HttpUser(caller.Value, request.Request.Headers.Authorization.ToString()) : caller.Error;
    }

    public bool HasCertificate(HttpContext request) => request.Features.Get<TlsPeer>()?.Certificate is not null;

    private static TopicShape? ShapeOf(InProcessNode node, string name) => node.Broker.Topics.Find(name) is { } topic
        ? new TopicShape(topic.Id.ToString(), topic.PartitionCount, node.MessageBytesMaxOf(topic.Config))
        : null;

    /// <summary>The trust anchor for the node's certificate: the CA file, or else the certificate itself.</summary>
    private string OwnAuthority()
    {
        var files = options.Security.Tls!.Value.Files;
        var material = auth.Certificates!.Current;
        return material.Path.IsTrusted ? files.CaFile : files.Certificate;
    }
}
