using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using LogBroker.Archive.S3;
using LogBroker.Testing;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Storage.Tests.ObjectStores;

/// <summary>The S3 store against a server that throttles, stalls, or loses responses. Deadlines follow a fake clock.</summary>
public sealed class S3FaultTests
{
    private static readonly TimeSpan StallTimeout = new S3Settings("", "").StallTimeout;
    private static readonly Task Never = new TaskCompletionSource().Task;

    private readonly FakeTimeProvider _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("throttled")]
    [InlineData("lost")]
    public async Task An_upload_is_repeated_with_the_same_plain_body_and_its_hashes(string firstResponse)
    {
        using var mock = new MockS3(async request =>
        {
            await request.ReadBodyAsync();
            await (request.Number > 0 ? request.RespondAsync(200)
                : firstResponse == "throttled" ? request.RefuseAsync(503, "SlowDown", "Reduce your request rate.")
                : Task.CompletedTask);
        });
        using S3ObjectStore store = Open(mock);
        byte[] content = RandomNumberGenerator.GetBytes(1_000_000);

        await store.Put("c/a.log", content, Cancellation);

        Assert.Equal(2, mock.Requests.Count);
        Assert.All(mock.Requests, request =>
        {
            Assert.StartsWith("PUT /bucket/prefix/c/a.log ", request.Head, StringComparison.Ordinal);
            Assert.True(content.AsSpan().SequenceEqual(request.Body));
            Assert.Equal(Convert.ToBase64String(MD5.HashData(content)), request.Header("Content-MD5"));
            Assert.Equal(Convert.ToHexStringLower(SHA256.HashData(content)), request.Header("x-amz-content-sha256"));
            Assert.DoesNotContain("checksum", request.Head, StringComparison.OrdinalIgnoreCase);
        });
    }

    [Theory]
    [InlineData(200, true)]
    [InlineData(412, false)]
    public async Task A_conditional_upload_waits_for_a_conflicting_one_and_tells_whether_its_key_was_free(int status, bool isCreated)
    {
        using var mock = new MockS3(async request =>
        {
            await request.ReadBodyAsync();
            await (request.Number == 0 ? request.RefuseAsync(409, "ConditionalRequestConflict", "Another upload is under way.")
                : status == 412 ? request.RefuseAsync(status, "PreconditionFailed", "The key exists.")
                : request.RespondAsync(status));
        });
        using var store = new S3ObjectStore(mock.Settings, new BasicAWSCredentials("key", "secret"), TimeProvider.System);

        Assert.Equal(isCreated, await store.TryCreate("a", new byte[10], Cancellation));
        Assert.Equal(["*", "*"], mock.Requests.Select(request => request.Header("If-None-Match")));
    }

    [Theory]
    [InlineData(503, "SlowDown", "is throttling requests")]
    [InlineData(400, "AuthorizationHeaderMalformed", "expects another region (its own words); set Archive:Region")]
    [InlineData(301, "PermanentRedirect", "set Archive:Region")]
    [InlineData(403, "AccessDenied", "allow s3:GetObject and s3:ListBucket")]
    [InlineData(400, "KMS.DisabledException", "check Archive:KmsKey")]
    [InlineData(404, "NoSuchBucket", "the bucket bucket does not exist")]
    public async Task A_refusal_is_reported_with_a_remedy(int status, string code, string expected)
    {
        using var mock = new MockS3(request => request.RefuseAsync(status, code, "its own words"));
        using S3ObjectStore store = Open(mock);

        await AssertFailsAsync(store.Read("c/a", 0, new byte[1], Cancellation), expected);
    }

    [Theory]
    [InlineData(S3Encryption.Bucket, "", null)]
    [InlineData(S3Encryption.S3, "", "AES256")]
    [InlineData(S3Encryption.Kms, "", "aws:kms")]
    [InlineData(S3Encryption.Kms, "alias/logs", "aws:kms")]
    public async Task Only_uploads_request_the_encryption(S3Encryption encryption, string key, string? header)
    {
        using var mock = new MockS3(async request =>
        {
            await request.ReadBodyAsync();
            await request.RespondAsync(200);
        });
        using var store = new S3ObjectStore(mock.Settings with { Encryption = encryption, KmsKey = key }, credentials: null, _time);

        await store.Put("c/a", new byte[1], Cancellation);
        await store.Read("c/a", 0, new byte[1], Cancellation);

        MockRequest put = mock.Requests.First();
        Assert.Equal(header, put.Header("x-amz-server-side-encryption"));
        Assert.Equal(key.Length > 0 ? key : null, put.Header("x-amz-server-side-encryption-aws-kms-key-id"));
        Assert.DoesNotContain("encryption", mock.Requests.Last().Head, StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData("explicit deny in a resource-based policy", "set Archive:Encryption")]
    [InlineData("not authorized to perform: kms:GenerateDataKey", "allow kms:GenerateDataKey and kms:Decrypt")]
    public async Task A_denied_upload_names_the_encryption(string message, string expected)
    {
        using var mock = new MockS3(async request =>
        {
            await request.ReadBodyAsync();
            await request.RefuseAsync(403, "AccessDenied", message);
        });
        using S3ObjectStore store = Open(mock);

        await AssertFailsAsync(store.Put("c/a", new byte[1], Cancellation), expected);
    }

    [Fact]
    public async Task The_name_of_the_server_is_left_to_the_callback_that_connects()
    {
        using var mock = new MockS3(request => request.RespondAsync(204));
        ConcurrentQueue<string> hosts = []; // the stores of other tests may get this callback too
        async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
        {
            hosts.Enqueue(context.DnsEndPoint.Host);
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, context.DnsEndPoint.Port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }

        string endpoint = $"http://localhost:{new Uri(mock.Settings.Endpoint).Port}";
        using var store = new S3ObjectStore(mock.Settings with { Endpoint = endpoint, Connect = ConnectAsync });
        try
        {
            await store.Delete("c/a", Cancellation);
            Assert.Contains("localhost", hosts);
            Assert.IsType<AwsHttpClients>(new Amazon.SecurityToken.AmazonSecurityTokenServiceConfig().HttpClientFactory);
        }
        finally
        {
            AWSConfigs.HttpClientFactory = null;
        }
    }

    [Fact]
    public async Task A_directory_bucket_is_refused_without_a_request()
    {
        using var mock = new MockS3(request => request.RespondAsync(200));
        using var store = new S3ObjectStore(mock.Settings with { Bucket = "logs--euw1-az1--x-s3" });

        await AssertFailsAsync(store.List("c/", Cancellation), "names a directory bucket");
        Assert.Empty(mock.Requests);
    }

    [Fact]
    public void An_untrusted_server_names_both_variables_for_a_CA()
    {
        var failure = new S3Failure(new S3Settings("bucket", ""), "the server", S3Operation.List, "c/");
        ObjectStoreException described = failure.Describe(new AuthenticationException("untrusted root"), hasStalled: false);

        Assert.Contains("AWS_CA_BUNDLE, which overrides SSL_CERT_FILE", described.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_web_server_is_neither_an_empty_bucket_nor_one_that_lacks_the_object()
    {
        using var mock = new MockS3(request => request.RespondAsync(request.Number < 2 ? 200 : 404, "<html><p>Welcome</p></html>"));
        using S3ObjectStore store = Open(mock);

        await AssertFailsAsync(store.List("c/", Cancellation), "check that Archive:Endpoint");
        await AssertFailsAsync(store.Read("c/a", 5, new byte[1], Cancellation), "does not have the requested range");
        await AssertFailsAsync(store.Read("c/a", 0, new byte[1], Cancellation), "check that Archive:Endpoint");
    }

    [Fact]
    public async Task A_stopped_server_is_reported_by_name()
    {
        using var ports = new HeldPorts(1);
        string endpoint = $"http://127.0.0.1:{ports.Numbers[0]}";
        using var store = new S3ObjectStore(new S3Settings("bucket", "") { Endpoint = endpoint, UsesPathStyle = true });

        await AssertFailsAsync(store.List("c/", Cancellation), $"s3://bucket: cannot reach {endpoint} (Connection refused)");
    }

    [Fact]
    public async Task A_body_that_ends_early_is_an_error_and_not_a_short_object()
    {
        using var mock = new MockS3(request => request.RespondAsync(206, "half", length: 8));
        using S3ObjectStore store = Open(mock);

        await AssertFailsAsync(store.Read("c/a", 0, new byte[8], Cancellation), "cannot read c/a");
    }

    [Fact]
    public async Task A_body_that_stalls_ends_at_the_deadline()
    {
        using var mock = new MockS3(request => Task.WhenAll(request.RespondAsync(206, "half", length: 8), Never));
        using S3ObjectStore store = Open(mock);
        var destination = new byte[8];
        Task read = store.Read("c/a", 0, destination, Cancellation);
        await Wait.UntilAsync(() => Volatile.Read(ref destination[3]) != 0);

        await AssertStallsAsync(read);
    }

    [Fact]
    public async Task Every_call_to_an_unresponsive_server_ends_at_the_deadline_or_when_it_is_cancelled()
    {
        using var mock = new MockS3(_ => Never);
        using S3ObjectStore store = Open(mock);
        using var cancel = new CancellationTokenSource();
        Task cancelled = store.Put("c/b", new byte[1], cancel.Token);
        Task[] calls =
        [
            store.Put("c/a", new byte[20_000_000], Cancellation), store.Read("c/a", 0, new byte[1], Cancellation),
            store.List("c/", Cancellation), store.Delete("c/a", Cancellation),
        ];
        await Wait.UntilAsync(() => mock.Requests.Count == 5);

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        await Assert.AllAsync(calls, AssertStallsAsync);
    }

    [Fact]
    public async Task Credentials_that_hang_block_neither_the_caller_nor_the_deadline()
    {
        using var mock = new MockS3(_ => Never);
        var released = new TaskCompletionSource();
        var credentials = new HangingCredentials(released.Task);
        using var store = new S3ObjectStore(mock.Settings, credentials, _time);
        Task listing = store.List("c/", Cancellation);
        await credentials.Requested.Task;

        await AssertStallsAsync(listing);
        released.SetResult();
    }

    [Theory]
    [InlineData("a b", "c d", 1)]
    [InlineData("d b", "c a", 2)]
    public async Task A_listing_stops_after_its_range_unless_the_server_does_not_sort(string first, string second, int requests)
    {
        using var mock = new MockS3(request =>
        {
            var keys = (request.Number == 0 ? first : second).Split(' ').Select(name => $"<Contents><Key>prefix/c/{name}</Key></Contents>");
            string more = request.Number == 0 ? "<IsTruncated>true</IsTruncated><NextContinuationToken>1</NextContinuationToken>" : "";
            return request.RespondAsync(200, $"<ListBucketResult><Name>bucket</Name>{more}{string.Concat(keys)}</ListBucketResult>");
        });
        using S3ObjectStore store = Open(mock);
        List<string> taken = [];

        await store.List("c/", new KeyRange(Last: "c/a"), stored =>
        {
            taken.Add(stored.Key);
            return true;
        }, Cancellation);

        Assert.Equal(["c/a"], taken);
        Assert.Equal(requests, mock.Requests.Count);
    }

    [Fact]
    public async Task Slow_transfers_that_progress_outlast_the_deadline()
    {
        const int Steps = 6;
        var destination = new byte[Steps];
        using var mock = new MockS3(async request =>
        {
            await request.ReadBodyAsync(Steps, () => _time.Advance(StallTimeout * 0.3));
            int length = request.Body.Length > 0 ? 0 : Steps;
            await request.RespondAsync(200, length: length);
            for (int i = 0; i < length; i++)
            {
                await request.SendAsync("x");
                await Wait.UntilAsync(() => Volatile.Read(ref destination[i]) != 0);
                _time.Advance(StallTimeout * 0.3);
            }
        });
        using S3ObjectStore store = Open(mock);

        await store.Put("c/a", new byte[Steps * 8 * 1024 * 1024], Cancellation);
        Assert.Equal(Steps, await store.Read("c/a", 0, destination, Cancellation));
        Assert.Equal(2, mock.Requests.Count);
    }

    private static async Task AssertFailsAsync(Task call, string expected)
    {
        string message = (await Assert.ThrowsAsync<ObjectStoreException>(() => call)).Message;
        Assert.True(message.Contains(expected, StringComparison.Ordinal), message);
    }

    private async Task AssertStallsAsync(Task call)
    {
        await Wait.UntilAsync(() =>
        {
            _time.Advance(StallTimeout);
            return call.IsCompleted;
        });
        await AssertFailsAsync(call, "has made no progress for 30s");
    }

    private S3ObjectStore Open(MockS3 mock) => new(mock.Settings, credentials: null, _time);

    private sealed class HangingCredentials(Task released) : AWSCredentials
    {
        public TaskCompletionSource Requested { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ImmutableCredentials GetCredentials()
        {
            Requested.TrySetResult();
            released.Wait();
            return new ImmutableCredentials("dummykey", "dummysecret", null);
        }
    }
}
