namespace LogBroker.Server.Security;

/// <summary>A kind of listener (gRPC, Kafka, HTTP, schema registry or peer), as logs name it.</summary>
/// <param name="Name">Its name.</param>
/// <param name="TlsHint">Advice for a client that connected without TLS.</param>
public sealed record ListenerKind(string Name, string TlsHint)
{
    public static ListenerKind Grpc { get; } = new("grpc", "give the client the CA certificate (logbroker --tls-ca FILE)");

    public static ListenerKind Kafka { get; } = new("kafka", "set security.protocol=SASL_SSL or SSL");

    public static ListenerKind Http { get; } = new("http", "use https://");

    public static ListenerKind Registry { get; } = new("registry", "use https://");

    public static ListenerKind Peer { get; } = new("peer", "give that node a certificate, or set Cluster:PeerTls=prefer here meanwhile");
}
