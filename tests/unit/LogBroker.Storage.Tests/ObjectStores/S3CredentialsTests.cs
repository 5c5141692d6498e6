using Amazon;
using Amazon.S3;
using LogBroker.Archive.S3;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Storage.Tests.ObjectStores;

/// <summary>Keys in a directory that is laid out like a Secret volume of Kubernetes.</summary>
public sealed class S3CredentialsTests : IDisposable
{
    private readonly DirectoryInfo _volume = Directory.CreateTempSubdirectory("logbroker-keys-");
    private readonly FakeTimeProvider _time = new();
    private volatile string _validKey = "";

    public void Dispose() => _volume.Delete(recursive: true);

    /// <summary>Regression: Kubernetes replaces a link above the file, which the AWS SDK does not notice.</summary>
    [Theory]
    [InlineData(400, "ExpiredToken")]
    [InlineData(403, "InvalidAccessKeyId")]
    public async Task Refused_keys_are_read_again_at_a_limited_rate(int status, string code)
    {
        Platform.RequireLinux("it replaces a link as Kubernetes does");
        Rotate("first");
        File.CreateSymbolicLink(PathOf("keys"), "..data/keys");
        using var mock = new MockS3(request => request.Header("Authorization")!.Contains($"={_validKey}/", StringComparison.Ordinal)
            ? request.RespondAsync(204)
            : request.RefuseAsync(status, code, "its own words"));
        var profile = new AmazonS3Config { Profile = new Profile("default", PathOf("keys")) };
        using var store = new S3ObjectStore(mock.Settings, new RenewableCredentials(_time, profile), _time);
        Task DeleteAsync() => store.Delete("c/a", TestContext.Current.CancellationToken);
        await DeleteAsync();

        Rotate("second");
        await Assert.ThrowsAsync<ObjectStoreException>(DeleteAsync);
        await DeleteAsync();

        Rotate("third");
        await Assert.ThrowsAsync<ObjectStoreException>(DeleteAsync);
        _time.Advance(RenewableCredentials.RenewalIntervalMin);
        await Assert.ThrowsAsync<ObjectStoreException>(DeleteAsync);
        await DeleteAsync();
    }

    private string PathOf(string name) => Path.Combine(_volume.FullName, name);

    private void Rotate(string key)
    {
        _volume.CreateSubdirectory(key);
        File.WriteAllText(PathOf($"{key}/keys"), $"[default]\naws_access_key_id={key}\naws_secret_access_key=dummysecret\n");
        File.Delete(PathOf("..data"));
        File.CreateSymbolicLink(PathOf("..data"), key);
        _validKey = key;
    }
}
