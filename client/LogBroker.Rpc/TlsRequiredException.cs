namespace LogBroker.Rpc;

/// <summary>The cause of a call's failure when a plaintext connection received a TLS alert.</summary>
public sealed class TlsRequiredException() : IOException("the port takes only TLS, and this client does not use it");
