using LogBroker.Archive.S3;
using LogBroker.Storage;

namespace LogBroker.Export.Stores;

/// <summary>A prefix in a bucket of S3 or a compatible server.</summary>
internal sealed class BucketStore(S3Settings settings) : IExportStore
{
    private static readonly KeyRange BeginningWithDigit = new(After: "0", Last: ":");

    private readonly S3ObjectStore _s3 = new(settings);

    public string Url => _s3.Url;

    public Task<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct) => _s3.TryCreate(name, content, ct);

    public async Task<long?> SizeOfAsync(string name, CancellationToken ct)
    {
        long? size = null;
        await _s3.List(name, new KeyRange(Last: name), stored =>
        {
            size = stored.Bytes;
            return false;
        }, ct);
        return size;
    }

    public async Task<byte[]> ReadAsync(string name, long position, int count, CancellationToken ct)
    {
        byte[] bytes = new byte[count];
        int read = await _s3.Read(name, position, bytes, ct);
        return read == count ? bytes : throw new EndOfStreamException($"{Url}/{name} has become shorter");
    }

    public Task ListAsync(Action<string, long> take, CancellationToken ct) => _s3.List("", BeginningWithDigit, stored =>
    {
        take(stored.Key, stored.Bytes);
        return true;
    }, ct);

    public Task DeleteAsync(string name, CancellationToken ct) => _s3.Delete(name, ct);

    public void Dispose() => _s3.Dispose();
}
