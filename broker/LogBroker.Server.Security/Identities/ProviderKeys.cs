using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;

namespace LogBroker.Server.Security;

/// <summary>
/// Caches the signing keys of an OpenID Connect provider, and keeps them after a failed refresh. Microsoft.IdentityModel's cache
/// refreshes in the background and would reject the first token signed with a new key, which Kafka clients treat as fatal. Thread-safe.
/// </summary>
internal sealed class ProviderKeys : IDisposable
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RefreshCooldown = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly ProviderKeySource _source;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ITimer _timer;
    private volatile SecurityKey[] _keys = [];
    private Task<bool>? _next;
    private Task _cooldown = Task.CompletedTask;
    private bool _isUnreachable;

    public ProviderKeys(TokenOptions options, TimeProvider time, ILogger log)
    {
        _source = new ProviderKeySource(options);
        _time = time;
        _log = log;
        _timer = time.CreateTimer(_ => RefreshAsync(), null, TimeSpan.Zero, RefreshInterval);
    }

    public SecurityKey[] Current => _keys;

    /// <summary>Refreshes the keys, at most once a second; concurrent callers share one request. False if it fails.</summary>
    public Task<bool> RefreshAsync()
    {
        lock (_lock)
        {
            if (_next is null)
            {
                _next = FetchAsync(after: _cooldown);
                _cooldown = CoolDownAsync(after: _next);
            }

            return _next;
        }
    }

    public void Dispose() => _timer.Dispose();

    private async Task CoolDownAsync(Task after)
    {
        await after;
        await Task.Delay(RefreshCooldown, _time);
    }

    private async Task<bool> FetchAsync(Task after)
    {
        await after.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (_lock)
        {
            _next = null;
        }

        try
        {
            _keys = await _source.LoadAsync();
            _isUnreachable = false;
        }
        catch (Exception e)
        {
            if (!_isUnreachable)
            {
                SecurityLog.ProviderUnreachable(_log, _source.Location, e.GetBaseException().Message, _keys.Length);
            }

            _isUnreachable = true;
        }

        return !_isUnreachable;
    }
}
