using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>Applies the rate quotas of one user and client id. Keys are those of <see cref="QuotaKeys"/>. Immutable.</summary>
public readonly struct Throttle(Authenticator auth, string user, string clientId)
{
    /// <summary>A wait is split into steps of this length, so that a waiting client notices when its quota is raised.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    /// <summary>Counts an amount. Returns how long the client must wait now.</summary>
    public TimeSpan Charge(string key, double amount) => auth.Quotas.Charge(auth.Quotas.Find(key, user, clientId), amount);

    /// <summary>Counts bytes against the quota of consumers.</summary>
    public void ChargeFetched(long bytes) => Charge(QuotaKeys.ConsumerByteRate, bytes);

    /// <summary>True when the client must wait now.</summary>
    public bool IsOverQuota(string key) => Charge(key, 0) > TimeSpan.Zero;

    /// <summary>Charges the time until disposal as request time. Wrap what a handler does before it first awaits.</summary>
    public RequestTimer TimeRequest() => new(auth, auth.Quotas.Find(QuotaKeys.RequestPercentage, user, clientId));

    /// <summary>Caps a fetch at one second's worth of the quota, so that throttle delays stay short.</summary>
    public int CapFetchBytes(int requested) =>
        auth.Quotas.Find(QuotaKeys.ConsumerByteRate, user, clientId) is { } quota ? (int)Math.Clamp(quota.Limit, 1, requested) : requested;

    /// <summary>
    /// Waits out the current throttle time. Later charges by others on the account do not extend it, so the wait is bounded.
    /// </summary>
    public ValueTask WaitAsync(string key, CancellationToken cancellation) => WaitAsync(key, null, cancellation);

    /// <summary>Like the other overload, and calls <paramref name="onWait"/> before each step of the wait (at most a second).</summary>
    public ValueTask WaitAsync(string key, Action<TimeSpan>? onWait, CancellationToken cancellation) =>
        Charge(key, 0) is { Ticks: > 0 } debt ? new ValueTask(WaitAsync(key, debt, onWait, cancellation)) : default;

    private async Task WaitAsync(string key, TimeSpan debt, Action<TimeSpan>? onWait, CancellationToken cancellation)
    {
        for (; debt > TimeSpan.Zero && IsOverQuota(key); debt -= Step)
        {
            TimeSpan wait = debt < Step ? debt : Step;
            auth.Metrics.Throttled(key, wait);
            onWait?.Invoke(wait);
            await Task.Delay(wait, auth.Time, cancellation);
        }
    }

    /// <summary>See <see cref="TimeRequest"/>.</summary>
    public readonly struct RequestTimer(Authenticator auth, Quota? quota) : IDisposable
    {
        private readonly long _beganAt = quota is null ? 0 : auth.Time.GetTimestamp();

        public void Dispose()
        {
            if (quota is not null)
            {
                auth.Quotas.Charge(quota, 100 * auth.Time.GetElapsedTime(_beganAt).TotalSeconds);
            }
        }
    }
}
