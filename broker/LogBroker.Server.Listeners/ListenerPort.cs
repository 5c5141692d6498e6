using System.Net;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Configuration;
using LogBroker.Server.Security;

namespace LogBroker.Server.Listeners;

/// <summary>The gRPC or Kafka port of a named listener, as configured and checked. Immutable.</summary>
/// <param name="Kind">The API that it serves.</param>
/// <param name="Listener">Its name and security.</param>
/// <param name="EndPoints">Where it listens.</param>
/// <param name="Advertised">The address for clients. Port 0 stands for the port that will be bound.</param>
public sealed record ListenerPort(ListenerKind Kind, Listener Listener, IReadOnlyList<IPEndPoint> EndPoints, HostPort Advertised)
{
    /// <summary>The longest text in a node's registration, which holds the addresses of its listeners.</summary>
    public const int RegisteredCharsMax = 512;

    private const int NameCharsMax = 32;

    /// <summary>The key that configures it.</summary>
    public ConfigKey Key => Kind == ListenerKind.Grpc ? ListenerKeys.Grpc : ListenerKeys.Kafka;

    /// <summary>The same port after it was bound.</summary>
    public ListenerPort BoundTo(IReadOnlyList<IPEndPoint> bound) =>
        this with { EndPoints = bound, Advertised = Advertised.Port == 0 ? Advertised with { Port = bound[0].Port } : Advertised };

    /// <summary>The addresses that a node registers for these ports.</summary>
    public static ListenerAddresses AddressesOf(IEnumerable<ListenerPort> ports) => ports.Aggregate(
        default(ListenerAddresses), (addresses, port) => addresses.With(port.Kind.Name, port.Listener.Name, $"{port.Advertised}"));

    /// <summary>Reads the ports of all named listeners. They must differ from each other and from <paramref name="taken"/>.</summary>
    public static ListenerPort[] From(EffectiveConfig config, IEnumerable<IPEndPoint> taken, List<ConfigError> errors)
    {
        ListenerPort[] ports =
        [
            .. Read(config, ListenerKind.Grpc, ListenerKeys.Grpc, ListenerKeys.AdvertisedGrpc, errors),
            .. Read(config, ListenerKind.Kafka, ListenerKeys.Kafka, ListenerKeys.AdvertisedKafka, errors),
        ];
        List<IPEndPoint> used = [.. taken];
        foreach (ListenerPort port in ports)
        {
            if (used.Find(other => port.EndPoints.Any(own => Overlap(own, other))) is { } conflict)
            {
                errors.Add(config.Error(port.Key, $"gives {port.Listener.Name} the port of {conflict}, where this node listens already",
                    "give each a port of its own; --kafka \"\" turns the default Kafka listener off"));
            }

            used.AddRange(port.EndPoints);
        }

        return ports;
    }

    /// <summary>Checks that the addresses fit into the node's registration. All versions enforce its size limit.</summary>
    public static IEnumerable<ConfigError> CheckSize(EffectiveConfig config, ListenerPort[] ports, string kafkaHost)
    {
        // 128 characters are reserved for the version and the feature names, which share the field and grow with each release.
        const int CharsMax = RegisteredCharsMax - 128;
        IPEndPoint[] longest = [new(IPAddress.Any, IPEndPoint.MaxPort)];
        int chars = kafkaHost.Length + (AddressesOf(ports.Select(port => port.BoundTo(longest))).Words?.Length ?? 0);
        if (ports.Length > 0 && chars > CharsMax)
        {
            yield return config.Error(ports[^1].Key,
                $"makes the names and advertised addresses of the listeners {chars} characters long, and a cluster stores {CharsMax}",
                "use shorter names or fewer listeners");
        }
    }

    /// <summary>Resolves an address of a listener, and checks that it is not open to other machines by mistake.</summary>
    public static IReadOnlyList<IPEndPoint> Resolve(
        EffectiveConfig config, ConfigKey key, string listener, HostPort at, List<ConfigError> errors)
    {
        var endPoints = at.Resolve();
        if (endPoints.Count == 0)
        {
            ConfigError error = config.Error(key, "names a host that this machine cannot resolve", "give an address of this machine");
            errors.Add(error with { IsUnresolvedName = true });
            return [];
        }

        bool isLoopback = endPoints.All(endPoint => IPAddress.IsLoopback(endPoint.Address));
        if (!isLoopback && ListenerSecurity.Of(config, listener).Security.AllowsAnonymous && config.Number(ConfigTable.ListenInsecure) == 0)
        {
            errors.Add(config.Error(key, "is reachable from other machines, and there is no authentication",
                $"{ListenerSecurity.HowToSecure(config, listener)}, listen on 127.0.0.1, "
                + "or pass --insecure to accept any client"));
        }

        return endPoints;
    }

    private static bool Overlap(IPEndPoint a, IPEndPoint b) =>
        a.Port != 0 && a.Port == b.Port && (a.Equals(b) || HostPort.IsEveryInterface(a.Address) || HostPort.IsEveryInterface(b.Address));

    private static IEnumerable<ListenerPort> Read(
        EffectiveConfig config, ListenerKind kind, ConfigKey key, ConfigKey advertisedKey, List<ConfigError> errors)
    {
        string[] names = [.. ListenerKeys.EntriesOf(config, key).Select(entry => entry.Name)];
        errors.AddRange([.. ListenerKeys.CheckNames(config, key, names), .. ListenerKeys.CheckNames(config, advertisedKey, names)]);
        foreach (var (name, address) in ListenerKeys.EntriesOf(config, key))
        {
            // As in Kafka, a listener without a host listens on every interface.
            if (!HostPort.TryParse(address.StartsWith(':') ? IPAddress.Any + address : address, out HostPort at))
            {
                errors.Add(config.Error(key, $"has no valid address for {ShownValue.Of(name)}", "give NAME://HOST:PORT"));
            }
            else if (name is Listener.DefaultName or { Length: 0 or > NameCharsMax }
                || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-'))
            {
                errors.Add(config.Error(key, $"has the name {ShownValue.Of(name)}",
                    $"use 1 to {NameCharsMax} letters, digits, - and _, and not the name {Listener.DefaultName}"));
            }
            else
            {
                yield return new ListenerPort(
                    kind,
                    ListenerSecurity.Of(config, name),
                    Resolve(config, key, name, at, errors),
                    AdvertisedOf(config, advertisedKey, name, at, errors));
            }
        }
    }

    private static HostPort AdvertisedOf(EffectiveConfig config, ConfigKey key, string name, HostPort listens, List<ConfigError> errors)
    {
        string? configured = ListenerKeys.EntriesOf(config, key).FirstOrDefault(entry => entry.Name == name).Value;
        string host = listens.IsWildcard ? config.Text(ConfigTable.NodeHost) : listens.Host;
        if (configured is not null && HostPort.TryParse(configured, out HostPort at) && at is { IsWildcard: false, Port: > 0 })
        {
            return at;
        }

        if (configured is not null || host.Length == 0)
        {
            errors.Add(config.Error(
                key, $"has no address for {name} that clients can connect to", $"give {name}://HOST:PORT, without a wildcard or port 0"));
        }

        return listens with { Host = host };
    }
}
