using LogBroker.Client;

namespace LogBroker.Features.Tests.Registry;

/// <summary>Gives each test an empty registry on a single node.</summary>
public abstract class OneRegistry : IAsyncLifetime
{
    private LogBrokerClient _client = null!;

    protected LogBrokerTestServer Server { get; private set; } = null!;

    protected SchemasAdmin Schemas => _client.Schemas;

    private protected RestClient Rest { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await ServerTests.StartAsync(new LogBrokerTestServerOptions { ServesRegistry = true });
        (_client, Rest) = (Server.CreateClient(), new RestClient(Server.RegistryUrls));
    }

    public async ValueTask DisposeAsync()
    {
        Rest.Dispose();
        await _client.DisposeAsync();
        await Server.DisposeAsync();
        GC.SuppressFinalize(this);
    }
}
