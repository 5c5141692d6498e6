namespace LogBroker.TestTools;

/// <summary>One broker for tests that do not stop it.</summary>
public sealed class ServerFixture : IAsyncLifetime
{
    private ServerProcess? _server;

    public ServerProcess Server => _server!;

    public async ValueTask InitializeAsync() => _server = await ServerProcess.StartAsync();

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await _server.DisposeAsync();
        }
    }
}

/// <summary>Tests that share a broker, one after the other.</summary>
[CollectionDefinition(Name)]
public sealed class ServerDefinition : ICollectionFixture<ServerFixture>
{
    public const string Name = "a broker that stays";
}
