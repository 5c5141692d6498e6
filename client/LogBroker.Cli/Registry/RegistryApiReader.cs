using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using LogBroker.Mirror.Source.Registry;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Reads another registry through Confluent's REST API. Its errors never hold credentials.</summary>
internal sealed class RegistryApiReader : IDisposable
{
    public const string UserInfoVariable = "LOGBROKER_SOURCE_USER_INFO";
    public const string TokenVariable = "LOGBROKER_SOURCE_TOKEN";

    private const int ResponseBytesMax = 64 * 1024 * 1024;
    private const int SubjectsInFlight = 8;
    private const int AttemptsMax = 5;

    private readonly HttpClient _http;
    private readonly TimeProvider _time;
    private readonly string _address;

    /// <exception cref="CliException">The URL or the CA file is invalid.</exception>
    public RegistryApiReader(CommandContext context, string url, string? authorityFile)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? uri) || uri.Scheme is not ("http" or "https"))
        {
            throw CliException.Usage("URL must begin with http:// or https://", "for example: http://registry:8081");
        }

        _time = context.Host.Time;
        _address = uri.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped).TrimEnd('/');
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false };
        handler.SslOptions.CertificateChainPolicy = authorityFile is null ? null : Trusting(authorityFile);
        _http = new HttpClient(handler)
        {
            Timeout = context.Timeout ?? TimeSpan.FromSeconds(30),
            MaxResponseContentBufferSize = ResponseBytesMax,
        };
        string? userInfo = uri.UserInfo.Length > 0 ? Uri.UnescapeDataString(uri.UserInfo) : context.Host.Environment(UserInfoVariable);
        string? token = context.Host.Environment(TokenVariable)?.Trim();
        _http.DefaultRequestHeaders.Authorization =
            userInfo is { Length: > 0 } ? new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(userInfo)))
            : token is { Length: > 0 } ? new AuthenticationHeaderValue("Bearer", token.ReplaceLineEndings(""))
            : null;
    }

    /// <summary>Reads the subjects that <paramref name="includes"/> accepts, with their soft-deleted versions.</summary>
    public async Task<SourceRegistry> ReadAsync(Func<string, bool> includes, CancellationToken ct)
    {
        var registry = new SourceRegistry();
        string[] subjects = await GetAsync(
            "subjects?deleted=true", json => SourceJson.AsList(json).Select(name => SourceJson.AsText(name, "a subject")).ToArray(), ct)
            ?? throw NotARegistry("subjects", "404");
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = SubjectsInFlight, CancellationToken = ct };
        await Parallel.ForEachAsync(subjects.Where(includes), parallel, (subject, token) => ReadSubjectAsync(registry, subject, token));
        await ReadLevelAsync(registry, SourceRegistry.AllSubjects, "config", ct);
        return registry;
    }

    /// <summary>True if the registry has a schema.</summary>
    public async Task<bool> HasAsync(SchemaId id, CancellationToken ct) =>
        await GetAsync($"schemas/{(id.Guid is null ? "ids" : "guids")}/{id}", json => SourceJson.Text(json, "schema"), ct) is not null;

    public void Dispose() => _http.Dispose();

    private static X509ChainPolicy Trusting(string authorityFile)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        try
        {
            policy.CustomTrustStore.ImportFromPem(SavedText.DecodeLeniently(File.ReadAllBytes(authorityFile)));
        }
        catch (FormatException e)
        {
            throw CliException.Usage($"--source-ca: {authorityFile} {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw CliException.Usage($"--source-ca: {e.Message}");
        }

        return policy.CustomTrustStore.Count > 0 ? policy
            : throw CliException.Usage($"--source-ca: {authorityFile} has no PEM certificate");
    }

    private static int[] Numbers(JsonElement json) => [.. SourceJson.AsList(json).Select(n => SourceJson.AsNumber(n, "a version"))];

    private async ValueTask ReadSubjectAsync(SourceRegistry registry, string subject, CancellationToken ct)
    {
        string path = $"subjects/{Uri.EscapeDataString(subject)}/versions";
        int[] all = await GetAsync(path + "?deleted=true", Numbers, ct) ?? throw Vanished(path);
        HashSet<int> live = [.. await GetAsync(path, Numbers, ct) ?? []];
        foreach (int number in all)
        {
            SourceVersion version = await GetAsync($"{path}/{number}?deleted=true", SourceVersion.Parse, ct) ?? throw Vanished(path);
            lock (registry)
            {
                registry.VersionsOf(subject)[number] = live.Contains(number) ? version : version.AsDeleted();
            }
        }

        await ReadLevelAsync(registry, subject, $"config/{Uri.EscapeDataString(subject)}", ct);
    }

    private Task<SourceRegistry?> ReadLevelAsync(SourceRegistry registry, string subject, string path, CancellationToken ct) => GetAsync(
        path,
        config =>
        {
            lock (registry)
            {
                registry.SetLevel(subject, config);
                return registry;
            }
        },
        ct);

    /// <summary>Returns null for status 404.</summary>
    private async Task<T?> GetAsync<T>(string path, Func<JsonElement, T> parse, CancellationToken ct)
        where T : class
    {
        try
        {
            using HttpResponseMessage response = await SendAsync(path, ct);
            return response.StatusCode switch
            {
                HttpStatusCode.OK => parse(JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(ct))),
                HttpStatusCode.NotFound => null,
                HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => throw new CliException(
                    ExitCode.Auth,
                    $"{_address} refused to show /{path}: status {(int)response.StatusCode}",
                    $"set {UserInfoVariable} to USER:PASSWORD, or {TokenVariable} to a bearer token"),
                var status => throw new CliException(
                    ExitCode.Unavailable,
                    $"{_address} responded to /{path} with status {(int)status}",
                    response.Headers.Location is null ? "the command is safe to repeat" : "it redirects; give the final URL"),
            };
        }
        catch (Exception e) when (e is JsonException or FormatException)
        {
            throw NotARegistry(path, e is JsonException ? "text that is not JSON" : $"JSON in which {e.Message}");
        }
        catch (HttpRequestException e)
        {
            throw e.InnerException is AuthenticationException tls
                ? new CliException(ExitCode.Auth, $"TLS to {_address} failed: {tls.Message}", "--source-ca FILE sets its CA certificate")
                : new CliException(ExitCode.Unavailable, $"cannot read {_address}: {e.GetBaseException().Message}");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new CliException(ExitCode.Timeout, $"{_address} did not respond within {_http.Timeout.TotalSeconds} s", "see --timeout");
        }
    }

    /// <summary>Retries while the registry limits the rate, as hosted ones do, or has no leader.</summary>
    private async Task<HttpResponseMessage> SendAsync(string path, CancellationToken ct)
    {
        for (int attempt = 1; ; attempt++)
        {
            HttpResponseMessage response = await _http.GetAsync(new Uri($"{_address}/{path}"), ct);
            bool isTransient = response.StatusCode is HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError;
            if (!isTransient || attempt == AttemptsMax)
            {
                return response;
            }

            response.Dispose();
            await Task.Delay(TimeSpan.FromMilliseconds(100 << attempt), _time, ct);
        }
    }

    private CliException NotARegistry(string path, string response) =>
        CliException.Usage($"{_address} is not a schema registry: it responded to /{path} with {response}", "the usual port is 8081");

    private CliException Vanished(string path) => new(
        ExitCode.Conflict,
        $"{_address} listed a version that it no longer has, below /{path}",
        "repeat the command while nobody deletes schemas, or leave the subject out with --exclude");
}
