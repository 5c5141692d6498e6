namespace LogBroker.Features.Tests;

internal static class TestServerSettling
{
    /// <summary>Waits until the running nodes have settled; see <see cref="Settling"/>.</summary>
    public static Task SettleAsync(this LogBrokerTestServer server, TimeSpan? deadline = null) =>
        Settling.SettleAsync(server.Nodes.Where(node => node.IsRunning).Select(node => node.Server), deadline);
}
