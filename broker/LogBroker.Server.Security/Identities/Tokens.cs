using LogBroker.Protocol;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace LogBroker.Server.Security;

/// <summary>The settings for validating tokens. Immutable.</summary>
public sealed record TokenOptions(string Issuer, string Audience, string UserClaim, TimeSpan ClockSkew)
{
    /// <summary>The address or file of the provider's key set; "" for discovery.</summary>
    public string Keys { get; init; } = "";

    /// <summary>The CAs of the provider's HTTPS certificate; "" for those of the system.</summary>
    public string AuthorityFile { get; init; } = "";

    /// <summary>The OAuth clients whose tokens are accepted without an audience, which Amazon Cognito does not give them.</summary>
    public IReadOnlyList<string> ClientIds { get; init; } = [];

    /// <summary>The claim that lists the user's groups; "" if tokens have no groups.</summary>
    public string GroupsClaim { get; init; } = "";

    /// <summary>True when <see cref="Keys"/> names a file.</summary>
    public bool HasKeyFile => Keys.Length > 0 && !Keys.Contains("://", StringComparison.Ordinal);
}

/// <summary>Checks JSON Web Tokens of one OpenID Connect provider. No message shows a token. Thread-safe.</summary>
public sealed class Tokens(TokenOptions options, TimeProvider time, ILogger log) : IDisposable
{
    private static readonly string[] Algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    private readonly JsonWebTokenHandler _handler = new();
    private readonly ProviderKeys _keys = new(options, time, log);

    /// <summary>Validates a token and returns its identity.</summary>
    public async Task<AuthResult> CheckAsync(string text, CancellationToken cancellation)
    {
        if (text.Length > Limits.TokenBytesMax)
        {
            return AuthResult.Failed(
                $"the token has {text.Length} bytes, at most {Limits.TokenBytesMax} are allowed; remove claims from it");
        }

        if (Read(text) is not { } token)
        {
            return AuthResult.Failed("the token is not a JSON Web Token");
        }

        if (!Algorithms.Contains(token.Alg))
        {
            return AuthResult.Failed($"the token's algorithm {ShownValue.Of(token.Alg)} is none of {string.Join(", ", Algorithms)}");
        }

        bool isKeyKnown = _keys.Current.Any(key => token.Kid.Length == 0 || key.KeyId == token.Kid);
        if (!isKeyKnown && !await _keys.RefreshAsync().WaitAsync(cancellation))
        {
            return AuthResult.Failed("the token's key is not known, and the identity provider is unreachable") with { IsRetriable = true };
        }

        TokenValidationResult result = await _handler.ValidateTokenAsync(token, new TokenValidationParameters
        {
            ValidIssuer = options.Issuer,
            ValidAudience = options.Audience,
            ValidateAudience = HasAudience(token) || !options.ClientIds.Contains(ClientIdOf(token)),
            ValidAlgorithms = Algorithms,
            IssuerSigningKeys = _keys.Current,
            ClockSkew = options.ClockSkew,
        });
        if (!result.IsValid)
        {
            return AuthResult.Failed("the token " + ProblemOf(result.Exception, token));
        }

        if (!token.TryGetPayloadValue(options.UserClaim, out string? user) || user is null)
        {
            return AuthResult.Failed($"the token has no claim {ShownValue.Of(options.UserClaim)} with the user's name");
        }

        var identity = new Identity(user, Identity.ByToken) { ExpiresAt = DateTimeUtil.Add(token.ValidTo, options.ClockSkew) };
        return options.GroupsClaim.Length == 0 ? AuthResult.Of(identity) : TokenGroups.Add(identity, token, options.GroupsClaim);
    }

    public void Dispose() => _keys.Dispose();

    private static bool HasAudience(JsonWebToken token) => token.TryGetPayloadValue(JwtRegisteredClaimNames.Aud, out object? _);

    private static string ClientIdOf(JsonWebToken token) =>
        token.TryGetPayloadValue("client_id", out object? claim) && claim is string id ? id : "";

    private JsonWebToken? Read(string text)
    {
        try
        {
            return _handler.ReadJsonWebToken(text);
        }
        catch (Exception e) when (e is ArgumentException or SecurityTokenException or FormatException)
        {
            return null;
        }
    }

    private string ProblemOf(Exception failure, JsonWebToken token) => failure switch
    {
        SecurityTokenExpiredException => $"expired at {token.ValidTo:u}",
        SecurityTokenNotYetValidException => $"is not valid before {token.ValidFrom:u}",
        SecurityTokenNoExpirationException => "has no expiry",
        SecurityTokenInvalidAudienceException when !HasAudience(token) =>
            $"has no audience, and its client_id {ShownValue.Of(ClientIdOf(token))} is not in Auth:TokenClientIds",
        SecurityTokenInvalidAudienceException => $"is not for the audience {ShownValue.Of(options.Audience)}",
        SecurityTokenInvalidIssuerException => $"has the issuer {ShownValue.Of(token.Issuer)}, not {ShownValue.Of(options.Issuer)}",
        SecurityTokenInvalidSignatureException => "has no valid signature of the identity provider",
        _ => $"is not valid ({failure.GetType().Name})",
    };
}
