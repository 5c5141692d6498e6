using System.CommandLine;
using System.Net;
using LogBroker.Server.Configuration;
using LogBroker.Server.Process;
using LogBroker.Server.Security;

namespace LogBroker.Server.Stopping;

/// <summary>
/// <c>logbrokerd probe</c>: requests a <c>/healthz</c> page from the broker that runs with the same configuration. It is the health check
/// for an image that has no other HTTP client.
/// </summary>
internal static class ProbeCommand
{
    private const int ResponseBytesMax = 64 * 1024;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The command.</summary>
    /// <param name="load">Reads the configuration; returns null after reporting errors.</param>
    public static Command Create(Func<ParseResult, EffectiveConfig?> load)
    {
        var page = new Argument<string>("PROBE") { Description = "The probe to run.", DefaultValueFactory = _ => "ready" };
        page.AcceptOnlyFromAmong("ready", "live", "startup", SafeToStop.Name);
        var command = new Command("probe", "Checks the health of the broker at Listen:Http. Exits with 0 if healthy, else 1.") { page };
        command.SetAction(async (parsed, _) =>
            load(parsed) is { } config ? await RunAsync(config, parsed.GetRequiredValue(page)) : ServerExit.Failed);
        return command;
    }

    private static async Task<int> RunAsync(EffectiveConfig config, string page)
    {
        var (isOk, text) = await RequestAsync(config, page);
        (isOk is null ? Console.Error : Console.Out).WriteLine(text);
        return isOk == true ? ServerExit.Ok : ServerExit.Failed;
    }

    /// <summary>Requests a page once. <c>IsOk</c> is null when the broker does not respond, and <c>Text</c> then has the reason.</summary>
    public static async Task<(bool? IsOk, string Text)> RequestAsync(EffectiveConfig config, string page)
    {
        HostPort.TryParse(config.Text(ConfigTable.ListenHttp), out var at);
        if (at.IsWildcard)
        {
            at = at with { Host = IPAddress.Loopback.ToString() };
        }

        // The certificate is not checked: nothing secret is sent, and it need not name this address.
        using var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        using var client = new HttpClient(handler) { Timeout = RequestTimeout, MaxResponseContentBufferSize = ResponseBytesMax };
        bool hasTls = ListenerSecurity.Of(config, Listener.DefaultName).Security.UsesTls;
        string address = $"{(hasTls ? "https" : "http")}://{at}/healthz/{page}";
        try
        {
            using var response = await client.GetAsync(address);
            return (response.IsSuccessStatusCode, (await response.Content.ReadAsStringAsync()).TrimEnd());
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            string why = e is TaskCanceledException ? $"it took longer than {RequestTimeout.TotalSeconds} s" : e.GetBaseException().Message;
            return (null, $"logbrokerd: no response from {address}: {why.TrimEnd('.')}; "
                + "if the broker runs, give the probe the same Listen:Http and Tls options");
        }
    }
}
