using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using LogBroker.Protocol;
using LogBroker.Rpc;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace LogBroker.Server.Security;

/// <summary>Loads the identity provider's signing keys: by discovery, from an address, or from a file. Thread-safe.</summary>
internal sealed class ProviderKeySource(TokenOptions options)
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Shorter than a request, so that the result of a slow look-up goes to the next load, not to one that has failed.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(4);

    /// <summary>The address or the file.</summary>
    public string Location => options.Keys.Length > 0 ? options.Keys : options.Issuer.TrimEnd('/') + "/.well-known/openid-configuration";

    /// <summary>The keys of a file; at least one.</summary>
    /// <exception cref="InvalidDataException">The file cannot be used.</exception>
    public static SecurityKey[] ReadFile(string file) => Parse(PemFiles.ReadText(file), file);

    /// <summary>Returns at least one key, or throws.</summary>
    public async Task<SecurityKey[]> LoadAsync()
    {
        if (options.HasKeyFile)
        {
            return ReadFile(options.Keys);
        }

        // A new client per load rereads the CA file, so that the file can be replaced.
        using var handler = new SocketsHttpHandler
        {
            SslOptions = options.AuthorityFile.Length > 0 ? CustomCaOptions() : new(),
            ConnectCallback = HostConnector.OpenStreamAsync,
            ConnectTimeout = ConnectTimeout,
        };
        using var http = new HttpClient(handler) { Timeout = RequestTimeout, MaxResponseContentBufferSize = 1024 * 1024 };
        var documents = new HttpDocumentRetriever(http) { RequireHttps = !new Uri(Location).IsLoopback };
        string address = options.Keys.Length > 0 ? options.Keys
            : OpenIdConnectConfiguration.Create(await documents.GetDocumentAsync(Location, CancellationToken.None)).JwksUri
                ?? throw new InvalidDataException("its response has no jwks_uri");
        return Parse(await documents.GetDocumentAsync(address, CancellationToken.None), address);
    }

    private static SecurityKey[] Parse(string json, string origin)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            SecurityKey[] keys = [.. document.RootElement.GetProperty("keys").EnumerateArray().SelectMany(SigningKeysOf)];
            return keys.Length > 0 ? keys : throw new InvalidDataException($"{origin} has no RSA or ECDSA signing key");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException or ArgumentException)
        {
            throw new InvalidDataException($"{origin} is not a JSON Web Key Set");
        }
    }

    /// <summary>Empty for a key that cannot be read, which RFC 7517 §5 says to ignore. The library would reject the whole set.</summary>
    private static SecurityKey[] SigningKeysOf(JsonElement key)
    {
        try
        {
            var single = new JsonWebKeySet();
            single.Keys.Add(new JsonWebKey(key.GetRawText()));
            return [.. single.GetSigningKeys().OfType<AsymmetricSecurityKey>()];
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or FormatException or CryptographicException)
        {
            return [];
        }
    }

    private SslClientAuthenticationOptions CustomCaOptions() => new()
    {
        CertificateChainPolicy = CertificateChecks.PolicyOf(PemFiles.ReadCertificates(options.AuthorityFile)),
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) => certificate is X509Certificate2 cert
            && (CertificateChecks.ProblemOf(cert, chain, errors) is { } problem ? throw new AuthenticationException(problem) : true),
    };
}
