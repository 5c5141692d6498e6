using System.Globalization;
using System.Net;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using LogBroker.Storage;

namespace LogBroker.Archive.S3;

/// <summary>A bucket of S3 or a compatible server, with credentials from the AWS SDK's usual sources. Thread-safe.</summary>
public sealed class S3ObjectStore : IObjectStore
{
    private const int SendBufferBytes = 128 * 1024;
    private const string RegionOfOtherServers = "us-east-1";
    private const int ConflictAttemptsMax = 10;

    private static readonly TimeSpan ConflictPause = TimeSpan.FromMilliseconds(200);

    private readonly S3Settings _settings;
    private readonly AWSCredentials _credentials;
    private readonly TimeProvider _time;
    private readonly string _root;
    private readonly Lock _gate = new();
    private Task<S3Connection>? _connection;
    private bool _isDisposed;

    /// <summary>True for a server that does not sort its listings. Each is then sorted in memory.</summary>
    private volatile bool _listsOutOfOrder;

    /// <summary>Does no I/O: the region and the credentials are looked up at the first call.</summary>
    public S3ObjectStore(S3Settings settings)
        : this(settings, credentials: null, TimeProvider.System)
    {
    }

    internal S3ObjectStore(S3Settings settings, AWSCredentials? credentials, TimeProvider time)
    {
        _settings = settings;
        _credentials = credentials ?? new RenewableCredentials(time);
        _time = time;
        _root = settings.Prefix.Length == 0 ? "" : settings.Prefix + "/";
    }

    public string Url => _settings.Url;

    public bool CanBeUnmounted => false;

    public Task Put(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        Upload(key, content, ifNoneMatch: null, cancellation);

    /// <summary>
    /// Stores an object unless its key is taken; that may be by an attempt of this call whose response was lost. Some servers ignore the
    /// condition, and replace the object.
    /// </summary>
    public async Task<bool> TryCreate(string key, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await Upload(key, content, ifNoneMatch: "*", cancellation);
                return true;
            }
            catch (ObjectStoreException e) when (e.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.PreconditionFailed })
            {
                return false;
            }
            catch (ObjectStoreException e) when (
                e.InnerException is AmazonS3Exception { StatusCode: HttpStatusCode.Conflict } && attempt < ConflictAttemptsMax)
            {
                // Another upload of the key is under way, and may still fail.
                await Task.Delay(attempt * ConflictPause, _time, cancellation);
            }
        }
    }

    public Task<int> Read(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        Call(S3Operation.Get, key, async (s3, deadline) =>
        {
            var request = new GetObjectRequest
            {
                BucketName = _settings.Bucket,
                Key = _root + key,
                ByteRange = new ByteRange(position, position + destination.Length - 1),
            };
            try
            {
                using GetObjectResponse response = await deadline.Run(() => s3.Client.GetObjectAsync(request, deadline.Token));
                return await ReadBody(response, position, destination, deadline);
            }
            catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
            {
                return 0;
            }
            catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchKey")
            {
                throw new ObjectNotFoundException(Url, key);
            }
        }, cancellation);

    public Task List(string prefix, KeyRange range, Func<StoredObject, bool> take, CancellationToken cancellation) =>
        Call(S3Operation.List, prefix, (s3, deadline) => deadline.Run(async () =>
        {
            var request = new ListObjectsV2Request
            {
                BucketName = _settings.Bucket,
                Prefix = _root + prefix,
                StartAfter = range.After is null || _listsOutOfOrder ? null : _root + range.After,
            };
            List<StoredObject> found = [];
            string? lastKey = null;
            await foreach (ListObjectsV2Response page in s3.Client.Paginators.ListObjectsV2(request).Responses
                .WithCancellation(deadline.Token))
            {
                deadline.Extend();
                if (page.Name is null)
                {
                    throw new InvalidDataException("the response is not a listing");
                }

                // A key that ends with '/' is a folder that a bucket browser made.
                found.AddRange((page.S3Objects ?? []).Where(o => !o.Key.EndsWith('/'))
                    .Select(o => new StoredObject(o.Key[_root.Length..], o.Size ?? 0)));
                if (_listsOutOfOrder || !IsInOrder(lastKey, found))
                {
                    _listsOutOfOrder = true;
                    continue;
                }

                if (!TakeAll(found, range, take))
                {
                    return true;
                }

                if (found.Count > 0)
                {
                    lastKey = found[^1].Key;
                }

                found.Clear();
            }

            found.Sort(static (a, b) => string.CompareOrdinal(a.Key, b.Key));
            return IsInOrder(lastKey, found)
                ? TakeAll(found, range, take)
                : throw new InvalidDataException("the listing is out of order; the next one is sorted in memory");
        }), cancellation);

    public Task Delete(string key, CancellationToken cancellation) => Call(S3Operation.Delete, key, async (s3, deadline) =>
    {
        try
        {
            return await deadline.Run(() => s3.Client.DeleteObjectAsync(_settings.Bucket, _root + key, deadline.Token));
        }
        catch (AmazonS3Exception e) when (e.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    }, cancellation);

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            (_credentials as RenewableCredentials)?.Dispose();
            if (_connection is { IsCompletedSuccessfully: true } connection)
            {
                connection.Result.Client.Dispose();
            }
        }
    }

    private static bool IsInOrder(string? lastKey, List<StoredObject> next) =>
        next.Index().All(item => string.CompareOrdinal(item.Index == 0 ? lastKey : next[item.Index - 1].Key, item.Item.Key) <= 0);

    /// <summary>Returns false if no later object is wanted.</summary>
    private static bool TakeAll(List<StoredObject> found, KeyRange range, Func<StoredObject, bool> take)
    {
        foreach (StoredObject stored in found)
        {
            if (range.EndsBefore(stored.Key) || (range.Has(stored.Key) && !take(stored)))
            {
                return false;
            }
        }

        return true;
    }

    private static async Task<int> ReadBody(GetObjectResponse response, long position, Memory<byte> destination, StallDeadline deadline)
    {
        string range = string.Create(CultureInfo.InvariantCulture, $"bytes {position}-");
        if (position > 0 && response.ContentLength != 0 && response.ContentRange?.StartsWith(range, StringComparison.Ordinal) != true)
        {
            throw new InvalidDataException("the response does not have the requested range");
        }

        int done = 0;
        for (int count = -1; count != 0 && done < destination.Length; done += count)
        {
            deadline.Extend();
            count = await response.ResponseStream.ReadAsync(destination[done..], deadline.Token);
        }

        return done;
    }

    private Task<PutObjectResponse> Upload(string key, ReadOnlyMemory<byte> content, string? ifNoneMatch, CancellationToken cancellation) =>
        Call(S3Operation.Put, key, async (s3, deadline) =>
        {
            // TLS protects the body, so only plain HTTP needs a second hash for the signature.
            BodyHashes hashes = await BodyHashes.Of(content, withSha256: !s3.UsesTls, deadline);
            var body = new UploadStream(content, deadline);
            var request = new PutObjectRequest
            {
                BucketName = _settings.Bucket,
                Key = _root + key,
                InputStream = body,
                IfNoneMatch = ifNoneMatch,
                ContentType = "application/octet-stream",
                MD5Digest = hashes.Md5,
                DisablePayloadSigning = s3.UsesTls,
                DisableDefaultChecksumValidation = true, // it would compute the MD5 again
                UseChunkEncoding = false, // some servers refuse aws-chunked
                ServerSideEncryptionMethod = _settings.Encryption switch
                {
                    S3Encryption.S3 => ServerSideEncryptionMethod.AES256,
                    S3Encryption.Kms => ServerSideEncryptionMethod.AWSKMS,
                    _ => null,
                },
                ServerSideEncryptionKeyManagementServiceKeyId = _settings.KmsKey.Length > 0 ? _settings.KmsKey : null,
            };
            if (hashes.Sha256 is not null)
            {
                request.Headers["X-Amz-Content-SHA256"] = hashes.Sha256;
            }

            try
            {
                return await deadline.Run(() => s3.Client.PutObjectAsync(request, deadline.Token));
            }
            finally
            {
                body.Detach();
            }
        }, cancellation);

    private async Task<T> Call<T>(
        S3Operation operation, string key, Func<S3Connection, StallDeadline, Task<T>> call, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        using var deadline = new StallDeadline(_settings.StallTimeout, _time, cancellation);
        S3Connection? connection = null;
        try
        {
            connection = await Connect().WaitAsync(deadline.Token);
            return await call(connection, deadline);
        }
        catch (Exception e) when (e is not ObjectStoreException)
        {
            cancellation.ThrowIfCancellationRequested();
            if (S3Failure.MayBeOfCredentials(e))
            {
                (_credentials as RenewableCredentials)?.Renew();
            }

            throw new S3Failure(_settings, connection?.Server, operation, key).Describe(e, deadline.Token.IsCancellationRequested);
        }
    }

    private Task<S3Connection> Connect()
    {
        lock (_gate)
        {
            if (_isDisposed)
            {
                throw new ObjectStoreException($"{Url} is closed");
            }

            return _connection = _connection is { IsFaulted: false } known ? known : Task.Run(CreateClient);
        }
    }

    private S3Connection CreateClient()
    {
        if (_settings.Bucket.EndsWith(S3Settings.DirectoryBucketSuffix, StringComparison.Ordinal)
            || _settings.Bucket.EndsWith(S3Settings.DirectoryAccessPointSuffix, StringComparison.Ordinal))
        {
            throw new ObjectStoreException($"{Url} {S3Settings.DirectoryBucketProblem}; give a general purpose bucket");
        }

        var config = new AmazonS3Config
        {
            ForcePathStyle = _settings.UsesPathStyle,
            BufferSize = SendBufferBytes,

            // Other servers refuse or ignore the newer checksums. All of them check Content-MD5.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (_settings.Connect is { } connect)
        {
            config.HttpClientFactory = new AwsHttpClients(connect);

            // The SDK creates the client that assumes a role itself, and only this setting of the process reaches it.
            AWSConfigs.HttpClientFactory ??= config.HttpClientFactory;
        }

        if (_settings.Endpoint.Length > 0)
        {
            config.ServiceURL = _settings.Endpoint;
            config.AuthenticationRegion = _settings.Region.Length > 0 ? _settings.Region
                : Environment.GetEnvironmentVariable("AWS_REGION") is { Length: > 0 } region ? region
                : RegionOfOtherServers;
        }
        else if (_settings.Region.Length > 0)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(_settings.Region);
        }

        var client = new AmazonS3Client(_credentials, config);
        var server = new Uri(client.DetermineServiceOperationEndpoint(new ListObjectsV2Request { BucketName = _settings.Bucket }).URL);
        return new S3Connection(client, server.GetLeftPart(UriPartial.Authority), server.Scheme == Uri.UriSchemeHttps);
    }

    private sealed record S3Connection(AmazonS3Client Client, string Server, bool UsesTls);
}
