using Amazon.Runtime;
using Amazon.Runtime.Credentials;

namespace LogBroker.Archive.S3;

/// <summary>
/// The credentials of the AWS SDK's usual sources, which can be looked up again. The SDK itself does that only when it sees a file change,
/// and it does not see that a link on the file's path was replaced, as in a Secret volume of Kubernetes. Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
/// <param name="config">Names a profile; null for the SDK's search order.</param>
internal sealed class RenewableCredentials(TimeProvider time, IClientConfig? config = null) : AWSCredentials, IDisposable
{
    /// <summary>A look-up may assume a role or start a process, and every partition is refused at the same time.</summary>
    public static readonly TimeSpan RenewalIntervalMin = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private volatile DefaultAWSCredentialsIdentityResolver _resolver = new();
    private long? _renewedAt;
    private bool _isDisposed;

    public override ImmutableCredentials GetCredentials() => _resolver.ResolveIdentity(config).GetCredentials();

    public override async Task<ImmutableCredentials> GetCredentialsAsync()
    {
        AWSCredentials current = await _resolver.ResolveIdentityAsync(config);
        return await current.GetCredentialsAsync();
    }

    /// <summary>Makes the next request look them up again. A request that is looking them up at this moment may fail.</summary>
    public void Renew()
    {
        lock (_gate)
        {
            if (_isDisposed || (_renewedAt is { } last && time.GetElapsedTime(last) < RenewalIntervalMin))
            {
                return;
            }

            DefaultAWSCredentialsIdentityResolver stale = _resolver;
            _resolver = new DefaultAWSCredentialsIdentityResolver();
            _renewedAt = time.GetTimestamp();
            stale.Dispose();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _resolver.Dispose();
        }
    }
}
