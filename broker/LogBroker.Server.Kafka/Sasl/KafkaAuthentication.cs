using System.Text;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Authenticates a Kafka connection: by SASL, or by its certificate if the client does not start with SASL. A client with a token
/// re-authenticates before its next request, also if the token has expired meanwhile (KIP-368). Used by one request at a time; the
/// properties are thread-safe.
/// </summary>
internal sealed class KafkaAuthentication(ClientConnection connection, TlsPeer? peer)
{
    private volatile Caller? _caller;
    private volatile SaslExchange? _exchange;
    private bool _tokensHaveNoHeader;

    /// <summary>The maximum request size before authentication.</summary>
    public int PreAuthBytesMax => (32 * 1024) + connection.Authenticator.Options.TokenBytesMax;

    /// <summary>Null until the client is authenticated.</summary>
    public Caller? Caller => _caller;

    /// <summary>True while the client has yet to authenticate.</summary>
    public bool NeedsAuthentication => _caller is null && !connection.Listener.Security.AllowsAnonymous && peer?.Certificate is null;

    /// <summary>True while the client may only re-authenticate.</summary>
    public bool HasTokenExpired => _caller is { HasTokenExpired: true };

    /// <summary>True when the next frame is a SASL token without a header, as after version 0 of the handshake.</summary>
    public bool ExpectsBareToken => _tokensHaveNoHeader && _exchange is not null;

    /// <summary>True when the connection must close after the pending response.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Checks that the authentication state allows a request.</summary>
    /// <exception cref="KafkaFormatException">The request is not allowed; the connection is closed.</exception>
    public async ValueTask AdmitAsync(KafkaHeader header)
    {
        var api = (KafkaApi)header.Key;
        if (HasFailed || (_exchange is not null && api != KafkaApi.SaslAuthenticate))
        {
            throw new KafkaFormatException($"the client sent {api} before completing SASL");
        }

        if (IsPartOfSasl(api) || (KafkaPermissions.Of(api).AllowsAnonymous && !HasTokenExpired))
        {
            return;
        }

        if (_caller is null)
        {
            bool isEarly = connection.Authenticator is { Options.Authenticates: true, IsStateKnown: false };
            Result<Caller> admitted = connection.Admit(isEarly ? ClientConnection.NotReady : connection.Authenticate(peer));
            _caller = admitted.IsOk ? admitted.Value : throw new KafkaFormatException(admitted.Error.Message);
        }

        if ((_caller.Revalidate() ?? await connection.ApplyClientQuotasAsync(_caller, header.ClientId ?? "")) is { } why)
        {
            throw new KafkaFormatException(why);
        }
    }

    /// <summary>True for a request that begins or continues a SASL exchange.</summary>
    public bool IsPartOfSasl(KafkaApi api) => api == KafkaApi.SaslHandshake || (api == KafkaApi.SaslAuthenticate && _exchange is not null);

    /// <summary>
    /// Returns why the connection must be closed without waiting for its next request, or null. An expired token is no reason while the
    /// caller waits for nothing: the client may hold jobs, and presents a new token with its next request. Any thread.
    /// </summary>
    public string? Revalidate(bool isServing) => _caller is { } caller && (isServing || caller.Identity.ExpiresAt is null)
        ? caller.Revalidate()
        : null;

    public SaslHandshakeResponse BeginHandshake(string mechanism, bool tokensHaveNoHeader)
    {
        if (!connection.Listener.Security.UsesSasl || _caller is { Identity.ExpiresAt: null })
        {
            return new SaslHandshakeResponse { ErrorCode = (short)KafkaError.IllegalSaslState };
        }

        // Clients treat a SASL failure as fatal, but reconnect when the connection is closed.
        if (!connection.Authenticator.IsStateKnown)
        {
            throw new KafkaFormatException(ClientConnection.NotReady.Problem);
        }

        SaslExchange[] offered = [.. SaslExchange.OfferedTo(connection)];
        string[] names = Array.ConvertAll(offered, exchange => exchange.Mechanism);
        _exchange = Array.Find(offered, exchange => exchange.Mechanism == mechanism);
        _tokensHaveNoHeader = tokensHaveNoHeader;
        if (_exchange is null)
        {
            HasFailed = true;
            connection.Authenticator.Audit.Refused(
                connection, $"the SASL mechanism {ShownValue.Of(mechanism)} is none of [{string.Join(", ", names)}]");
        }

        return new SaslHandshakeResponse { ErrorCode = (short)(HasFailed ? KafkaError.UnsupportedSaslMechanism : 0), Mechanisms = names };
    }

    /// <summary>Processes one token of the exchange.</summary>
    public async Task<SaslAuthenticateResponse> StepAsync(byte[] token, CancellationToken cancellation)
    {
        if (_exchange is not { } exchange)
        {
            return new() { ErrorCode = (short)KafkaError.IllegalSaslState, ErrorMessage = "no SaslHandshake has begun an exchange" };
        }

        (string reply, AuthResult? result) = await exchange.StepAsync(Encoding.UTF8.GetString(token), cancellation);
        var response = new SaslAuthenticateResponse { AuthBytes = Encoding.UTF8.GetBytes(reply) };
        if (result is null)
        {
            return response;
        }

        _exchange = null;
        bool isOtherUser = _caller is { } previous && result.Identity is { } identity && identity.User != previous.Identity.User;
        Result<Caller> admitted = connection.Admit(isOtherUser ? AuthResult.Failed("the principal of a connection cannot change") : result);
        if (!admitted.IsOk)
        {
            HasFailed = true;
            return admitted.Error.Code == ErrorCode.Busy
                ? throw new KafkaFormatException(admitted.Error.Message)
                : new() { ErrorCode = (short)KafkaError.SaslAuthenticationFailed, ErrorMessage = admitted.Error.Message };
        }

        _caller = admitted.Value;
        TimeSpan? left = _caller.Identity.ExpiresAt - connection.Authenticator.Time.GetUtcNow();
        response.SessionLifetimeMs = left is { } time ? (long)Math.Clamp(time.TotalMilliseconds, 1, int.MaxValue) : 0;
        return response;
    }
}
