using System.Globalization;

namespace LogBroker.Server.Configuration;

/// <summary>The settings for exporting one OpenTelemetry signal (traces or metrics) to a collector. Immutable.</summary>
/// <param name="Endpoint">The whole address, with the path of the signal for HTTP.</param>
/// <param name="IsHttp">OTLP over HTTP, else gRPC.</param>
/// <param name="Headers"><c>key=value,…</c>, or null.</param>
/// <param name="TimeoutMs">The timeout of one export; null for OTLP's default.</param>
/// <param name="IsCompressed">True for gzip.</param>
public sealed record OtlpTarget(Uri Endpoint, bool IsHttp, string? Headers, int? TimeoutMs, bool IsCompressed)
{
    private const int DefaultTimeoutMs = 10_000;

    /// <summary>The CAs of the collector's certificate; null for those of the system.</summary>
    public string? AuthorityFile { get; init; }

    /// <summary>The certificate that the node presents to the collector, or null.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>Its key; null if it is in the same file.</summary>
    public string? KeyFile { get; init; }

    public TimeSpan Timeout => TimeSpan.FromMilliseconds(TimeoutMs ?? DefaultTimeoutMs);

    /// <summary>The address without credentials and query, safe to log.</summary>
    public string SafeUrl => Endpoint.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
}

/// <summary>
/// Where traces and metrics are exported: the Telemetry keys, falling back to the standard OpenTelemetry variables. Invalid variables are
/// logged and ignored, because they are often set machine-wide. Immutable.
/// </summary>
/// <remarks>Resource, sampler and batches are read by the OpenTelemetry library itself.</remarks>
public sealed class OtlpSettings
{
    private const string Prefix = "OTEL_EXPORTER_OTLP_";

    private readonly EffectiveConfig _config;
    private readonly Func<string, string?> _environment;
    private readonly List<string> _warnings = [];

    private OtlpSettings(EffectiveConfig config, Func<string, string?> environment)
    {
        _config = config;
        _environment = environment;
        MetricsIntervalMs = (int)config.Number(ConfigTable.OtlpInterval);
        if (!IsSet(ConfigTable.OtlpInterval) && ReadPositiveNumber("OTEL_METRIC_EXPORT_INTERVAL") is { } interval)
        {
            MetricsIntervalMs = interval;
        }

        if ("true".Equals(Env("OTEL_SDK_DISABLED"), StringComparison.OrdinalIgnoreCase))
        {
            return;
        }

        Traces = TargetOf("TRACES", "v1/traces");
        Metrics = TargetOf("METRICS", "v1/metrics");
        if (Metrics is not null)
        {
            WarnUnlessItIs(Prefix + "METRICS_TEMPORALITY_PREFERENCE", "cumulative");
            WarnUnlessItIs(Prefix + "METRICS_DEFAULT_HISTOGRAM_AGGREGATION", "explicit_bucket_histogram");
        }
    }

    /// <summary>Where traces go, or null.</summary>
    public OtlpTarget? Traces { get; }

    /// <summary>Where metrics go, or null.</summary>
    public OtlpTarget? Metrics { get; }

    /// <summary>Milliseconds between two exports of metrics.</summary>
    public int MetricsIntervalMs { get; }

    /// <summary>One sentence for each setting that was ignored.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Reads the configuration and the environment.</summary>
    public static OtlpSettings From(EffectiveConfig config, Func<string, string?> environment) => new(config, environment);

    private OtlpTarget? TargetOf(string signal, string path)
    {
        bool? isRequested = IsRequested($"OTEL_{signal}_EXPORTER");
        if (isRequested is false)
        {
            return null;
        }

        bool isHttp = IsHttp(signal);
        string? configuredUrl = _config.Text(ConfigTable.OtlpEndpoint) is { Length: > 0 } written ? written : null;
        string? signalUrl = configuredUrl is null ? Env($"{Prefix}{signal}_ENDPOINT") : null;
        string? baseUrl = configuredUrl ?? Env(Prefix + "ENDPOINT")
            ?? (isRequested is true ? $"http://localhost:{(isHttp ? 4318 : 4317)}" : null);
        if ((signalUrl ?? baseUrl) is not { } address)
        {
            return null;
        }

        if (AddressOf(signal, address) is not { } endpoint)
        {
            _warnings.Add($"{(signalUrl is null ? Prefix : Prefix + signal + "_")}ENDPOINT is not an address such as http://HOST:PORT: "
                + $"no {signal.ToLowerInvariant()} are sent");
            return null;
        }

        if (isHttp && signalUrl is null)
        {
            endpoint = new Uri(endpoint.GetLeftPart(UriPartial.Path).TrimEnd('/') + "/" + path);
        }

        string compression = SignalOrGeneralEnv(signal, "COMPRESSION") ?? "none";
        if (compression is not ("none" or "gzip"))
        {
            _warnings.Add($"{Prefix}COMPRESSION={compression} is neither gzip nor none: nothing is compressed");
        }

        return new OtlpTarget(endpoint, isHttp, HeadersOf(signal), TimeoutOf(signal), compression == "gzip")
        {
            AuthorityFile = SignalOrGeneralEnv(signal, "CERTIFICATE"),
            CertificateFile = SignalOrGeneralEnv(signal, "CLIENT_CERTIFICATE"),
            KeyFile = SignalOrGeneralEnv(signal, "CLIENT_KEY"),
        };
    }

    private void WarnUnlessItIs(string variable, string supported)
    {
        if (Env(variable) is { } text && !text.Equals(supported, StringComparison.OrdinalIgnoreCase))
        {
            _warnings.Add($"{variable}={text} is not supported: {supported} is used, which a collector can convert");
        }
    }

    /// <summary>Whether an exporter variable asks for OTLP. False for "none" and unsupported exporters; null when it is not set.</summary>
    private bool? IsRequested(string variable)
    {
        if (Env(variable) is not { } text)
        {
            return null;
        }

        string[] exporters = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        string[] unknown = [.. exporters.Where(e => e is not ("otlp" or "none"))];
        if (unknown.Length > 0)
        {
            _warnings.Add($"{variable} names {string.Join(", ", unknown)}; only otlp and none are supported; Prometheus uses /metrics");
        }

        return exporters.Contains("otlp");
    }

    private bool IsHttp(string signal)
    {
        if (IsSet(ConfigTable.OtlpProtocol))
        {
            return _config.Text(ConfigTable.OtlpProtocol) == "http";
        }

        switch (SignalOrGeneralEnv(signal, "PROTOCOL"))
        {
            case "http/protobuf":
                return true;
            case null or "grpc":
                return false;
            case var other:
                bool isHttp = other.StartsWith("http", StringComparison.OrdinalIgnoreCase);
                _warnings.Add($"{Prefix}PROTOCOL={other} is neither grpc nor http/protobuf: {(isHttp ? "http/protobuf" : "grpc")} is used");
                return isHttp;
        }
    }

    /// <summary>The specification allows an address without a scheme; the INSECURE variable then decides whether TLS is used.</summary>
    private Uri? AddressOf(string signal, string text)
    {
        if (!text.Contains("://", StringComparison.Ordinal))
        {
            bool isPlain = "true".Equals(SignalOrGeneralEnv(signal, "INSECURE"), StringComparison.OrdinalIgnoreCase);
            text = (isPlain ? "http://" : "https://") + text;
        }

        return Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https" ? uri : null;
    }

    /// <summary>Drops malformed pairs, which would stop the exporter from starting. They may be secret, so none is logged.</summary>
    private string? HeadersOf(string signal)
    {
        if (SignalOrGeneralEnv(signal, "HEADERS") is not { } text)
        {
            return null;
        }

        string[] pairs = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        string[] good = [.. pairs.Where(p => p.IndexOf('=', StringComparison.Ordinal) > 0)];
        if (good.Length < pairs.Length)
        {
            _warnings.Add($"{Prefix}HEADERS has {pairs.Length - good.Length} parts that are not KEY=VALUE: they are not sent");
        }

        return good.Length == 0 ? null : string.Join(',', good);
    }

    private int? TimeoutOf(string signal) => ReadPositiveNumber($"{Prefix}{signal}_TIMEOUT") ?? ReadPositiveNumber(Prefix + "TIMEOUT");

    private int? ReadPositiveNumber(string variable)
    {
        if (Env(variable) is not { } text)
        {
            return null;
        }

        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number > 0)
        {
            return number;
        }

        _warnings.Add($"{variable} is not a number of milliseconds above 0: using the default");
        return null;
    }

    private string? SignalOrGeneralEnv(string signal, string name) => Env($"{Prefix}{signal}_{name}") ?? Env(Prefix + name);

    private bool IsSet(ConfigKey key) => _config[key].Origin is not ConfigOrigin.Default;

    /// <summary>An empty variable counts as one that is not set.</summary>
    private string? Env(string variable) => _environment(variable)?.Trim() is { Length: > 0 } text ? text : null;
}
