using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.TestTools;

/// <summary>Gives a test an HTTP caller and an SDK client of the shared broker.</summary>
public abstract class HttpScenario(ServerFixture fixture) : IAsyncDisposable
{
    internal ServerProcess Server => fixture.Server;

    internal HttpCaller Http { get; } = new(fixture.Server.HttpAddress);

    internal LogBrokerClient Client { get; } = new(fixture.Server.GrpcAddress);

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Client.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Creates a topic with a new name, and with settings as KEY=VALUE.</summary>
    internal async Task<string> TopicAsync(int partitions = 1, params string[] settings)
    {
        string name = $"http-{Guid.NewGuid():N}";
        await Client.Topics.CreateAsync(name, spec =>
        {
            spec.Partitions = partitions;
            foreach (string[] setting in settings.Select(text => text.Split('=')))
            {
                spec.Config[setting[0]] = setting[1];
            }
        });
        return name;
    }

    internal Task RegisterAsync(string subject, string avro) =>
        Client.Schemas.RegisterAsync(subject, new SchemaDefinition(SchemaFormat.Avro, avro));
}
