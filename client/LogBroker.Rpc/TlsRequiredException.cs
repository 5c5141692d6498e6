namespace LogBroker.Rpc;

/// <summary>Among the causes of a call's failure when its connection has no TLS, and the server answered with a TLS alert.</summary>
public sealed class TlsRequiredException() : IOException("the port takes only TLS, and this client does not use it");
