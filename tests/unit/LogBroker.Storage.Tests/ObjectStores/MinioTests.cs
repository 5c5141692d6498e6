using Amazon.Runtime;
using LogBroker.Archive.S3;
using LogBroker.Testing;

namespace LogBroker.Storage.Tests.ObjectStores;

/// <summary>One MinIO server for all tests. If MinIO is not installed, they are skipped with a reason.</summary>
[CollectionDefinition(nameof(MinioFixture))]
public sealed class MinioFixture : IAsyncLifetime, ICollectionFixture<MinioFixture>
{
    private readonly HeldPorts _ports = new(1);
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("logbroker-minio-");
    private readonly MinioServer _server;

    public MinioFixture() => _server = new MinioServer(_directory.FullName, _ports.Numbers[0]);

    /// <summary>The settings of an empty prefix.</summary>
    public S3Settings NewSettings()
    {
        Assert.SkipWhen(MinioServer.Program is null, MinioServer.Missing);
        return new S3Settings(MinioServer.Bucket, $"tests/{Guid.NewGuid():N}") { Endpoint = _server.Endpoint, UsesPathStyle = true };
    }

    public async ValueTask InitializeAsync() => await (MinioServer.Program is null ? Task.CompletedTask : _server.StartAsync());

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _ports.Dispose();
        _directory.Delete(recursive: true);
    }
}

/// <summary>Wrong settings against a real server.</summary>
[Collection(nameof(MinioFixture))]
public sealed class MinioTests(MinioFixture minio)
{
    [Theory]
    [InlineData("mistyped", "dummykey", "dummysecret", "the bucket mistyped does not exist at http://127.0.0.1:")]
    [InlineData(MinioServer.Bucket, "wrongkey", "dummysecret", "does not know the access key; correct AWS_ACCESS_KEY_ID")]
    [InlineData(MinioServer.Bucket, "dummykey", "wrongsecret", "refuses the secret key; correct AWS_SECRET_ACCESS_KEY")]
    public async Task Every_call_names_a_wrong_bucket_or_key(string bucket, string key, string secret, string expected)
    {
        CancellationToken cancellation = TestContext.Current.CancellationToken;
        using var store =
            new S3ObjectStore(minio.NewSettings() with { Bucket = bucket }, new BasicAWSCredentials(key, secret), TimeProvider.System);
        Func<Task>[] calls =
        [
            () => store.Put("c/a", new byte[3_000_000], cancellation),
            () => store.Read("c/a", 0, new byte[1], cancellation),
            () => store.List("c/", cancellation),
            () => store.Delete("c/a", cancellation),
        ];

        await Assert.AllAsync(calls, async call =>
        {
            string message = (await Assert.ThrowsAsync<ObjectStoreException>(call)).Message;
            Assert.StartsWith(store.Url + ": ", message, StringComparison.Ordinal);
            Assert.True(message.Contains(expected, StringComparison.Ordinal), message);
            Assert.DoesNotContain(secret, message, StringComparison.Ordinal);
        });
    }
}
