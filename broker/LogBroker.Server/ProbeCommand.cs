using System.CommandLine;
using System.Net;

namespace LogBroker.Server;

/// <summary>
/// <c>logbrokerd probe</c>: asks the broker that runs with the same configuration for one of its <c>/healthz</c> pages. It is the health
/// check of an image that has no other HTTP client.
/// </summary>
internal static class ProbeCommand
{
    private const int AnswerBytesMax = 64 * 1024;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>The command.</summary>
    /// <param name="load">Reads the configuration; null when it has said what is wrong with it.</param>
    public static Command Create(Func<ParseResult, EffectiveConfig?> load)
    {
        var page = new Argument<string>("PROBE") { Description = "What to ask.", DefaultValueFactory = _ => "ready" };
        page.AcceptOnlyFromAmong("ready", "live", "startup");
        var command = new Command("probe", "Asks the broker at Listen:Http how it is. Exits with 0 when it is well, else with 1.") { page };
        command.SetAction(async (parsed, _) =>
            load(parsed) is { } config ? await RunAsync(config, parsed.GetRequiredValue(page)) : ServerExit.Failed);
        return command;
    }

    private static async Task<int> RunAsync(EffectiveConfig config, string page)
    {
        HostPort.TryParse(config.Text(ConfigTable.ListenHttp), out var at);
        at = at.IsWildcard ? at with { Host = IPAddress.Loopback.ToString() } : at;

        // The certificate is not checked: nothing secret is sent, and it need not name this address.
        using var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        using var client = new HttpClient(handler) { Timeout = Patience, MaxResponseContentBufferSize = AnswerBytesMax };
        bool hasTls = ListenerSecurity.Of(config, Listener.DefaultName).Security.UsesTls;
        string address = $"{(hasTls ? "https" : "http")}://{at}/healthz/{page}";
        try
        {
            using var answer = await client.GetAsync(address);
            Console.Out.WriteLine((await answer.Content.ReadAsStringAsync()).TrimEnd());
            return answer.IsSuccessStatusCode ? ServerExit.Ok : ServerExit.Failed;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            string why = e is TaskCanceledException ? $"it took longer than {Patience.TotalSeconds} s" : e.GetBaseException().Message;
            Console.Error.WriteLine($"logbrokerd: no answer from {address}: {why.TrimEnd('.')}; "
                + "if the broker runs, give the probe the same Listen:Http and Tls options");
            return ServerExit.Failed;
        }
    }
}
