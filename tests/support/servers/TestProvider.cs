using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace LogBroker.TestTools;

/// <summary>An OpenID Connect provider on a free port of the loopback. Its tokens are made without the library that checks them.</summary>
public sealed class TestProvider : IAsyncDisposable
{
    private readonly WebApplication _host;
    private ECDsa _key = NewKey();

    public TestProvider(X509Certificate2? certificate = null)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => _ = certificate is null ? listen : listen.UseHttps(certificate)));
        _host = builder.Build();
        _host.Run(RespondAsync);
    }

    public string Issuer => _host.Urls.Single();

    public bool IsDown { get; set; }

    /// <summary>Replaces the body of every response.</summary>
    public string? BadResponse { get; set; }

    private string KeyId => Convert.ToHexString(_key.ExportParameters(false).Q.X!);

    public static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public Task StartAsync() => _host.StartAsync();

    public void Rotate() => _key = NewKey();

    /// <summary>Issues a token. <paramref name="claim"/> replaces or removes one claim.</summary>
    public string Token(
        string user, (string Name, object? Value)? claim = null, string algorithm = "ES256", ECDsa? signer = null, string? clientId = null)
    {
        var claims = new Dictionary<string, object?> { ["iss"] = Issuer, ["aud"] = "logbroker", ["sub"] = user, ["exp"] = In(3600) };
        claims["client_id"] = clientId;
        if (claim is var (name, value))
        {
            claims[name] = value;
        }

        string signed = $"{Encode(new { alg = algorithm, kid = KeyId })}.{Encode(claims.Where(c => c.Value is not null).ToDictionary())}";
        byte[] signature = algorithm == "none" ? [] : (signer ?? _key).SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256);
        return $"{signed}.{Base64Url.EncodeToString(signature)}";
    }

    /// <summary>The signing key, after an encryption key as Keycloak lists one.</summary>
    public string KeySet()
    {
        ECPoint point = _key.ExportParameters(false).Q;
        (string x, string y) = (Base64Url.EncodeToString(point.X), Base64Url.EncodeToString(point.Y));
        return $$"""
            {"keys":[{"kty":"RSA","use":"enc","alg":"RSA-OAEP","kid":"enc","n":"{{x}}","e":"AQAB"},
            {"kty":"EC","crv":"P-256","use":"sig","kid":"{{KeyId}}","x":"{{x}}","y":"{{y}}"}]}
            """;
    }

    /// <summary>A time in the format of a JWT claim.</summary>
    public static long In(int seconds) => DateTimeOffset.UtcNow.ToUnixTimeSeconds() + seconds;

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    private static string Encode(object json) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(json));

    private Task RespondAsync(HttpContext context)
    {
        context.Response.StatusCode = IsDown ? 503 : 200;
        return context.Response.WriteAsync(
            BadResponse ?? (context.Request.Path == "/keys" ? KeySet() : $$"""{"issuer":"{{Issuer}}","jwks_uri":"{{Issuer}}/keys"}"""));
    }
}
