using LogBroker.Server.Configuration;

namespace LogBroker.Server.Process;

/// <summary>Sends a request to the <see cref="ControlSocket"/> of the broker that has the same Listen:Http.</summary>
internal static class ControlRequest
{
    public static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);

    public static HostPort AddressOf(EffectiveConfig config)
    {
        HostPort.TryParse(config.Text(ConfigTable.ListenHttp), out var at);
        return at;
    }

    /// <summary>Prints the response, and returns the command's exit code.</summary>
    public static async Task<int> RunAsync(EffectiveConfig config, string request)
    {
        var (isOk, text) = await ControlSocket.RequestAsync(AddressOf(config).ToString(), request, ResponseTimeout);
        if (isOk != true)
        {
            Console.Error.WriteLine("logbrokerd: " + text);
            return ServerExit.Failed;
        }

        Console.Out.WriteLine(text);
        return ServerExit.Ok;
    }
}
