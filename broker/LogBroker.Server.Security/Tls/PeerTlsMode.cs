namespace LogBroker.Server.Security;

/// <summary>The steps by which a running cluster migrates to mutual TLS.</summary>
public enum PeerTlsMode
{
    /// <summary>Dials in plaintext, and accepts both.</summary>
    Accept,

    /// <summary>Dials with TLS, and accepts both.</summary>
    Prefer,

    /// <summary>TLS only.</summary>
    Require,
}
