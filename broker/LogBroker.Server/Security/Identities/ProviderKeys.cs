using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;

namespace LogBroker.Server;

/// <summary>
/// The signing keys of an OpenID Connect provider. After a failure, the keys that it gave last stay. The library's own cache refreshes
/// in the background and would refuse the first token of a new key, which Kafka's clients take for final. Thread-safe.
/// </summary>
internal sealed class ProviderKeys : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly ProviderKeySource _source;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ITimer _timer;
    private volatile SecurityKey[] _keys = [];
    private Task<bool>? _next;
    private Task _rested = Task.CompletedTask;
    private bool _isAway;

    public ProviderKeys(TokenOptions options, TimeProvider time, ILogger log)
    {
        (_source, _time, _log) = (new ProviderKeySource(options), time, log);
        _timer = time.CreateTimer(_ => RefreshAsync(), null, TimeSpan.Zero, Period);
    }

    /// <summary>The keys that are known.</summary>
    public SecurityKey[] Current => _keys;

    /// <summary>Asks the provider, at most once a second for all who wait. False when it does not answer.</summary>
    public Task<bool> RefreshAsync()
    {
        lock (_lock)
        {
            if (_next is null)
            {
                _next = FetchAsync(after: _rested);
                _rested = RestAsync(after: _next);
            }

            return _next;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private async Task RestAsync(Task after)
    {
        await after;
        await Task.Delay(Pause, _time);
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
            _isAway = false;
        }
        catch (Exception e)
        {
            if (!_isAway)
            {
                SecurityLog.ProviderAway(_log, _source.Location, e.GetBaseException().Message, _keys.Length);
            }

            _isAway = true;
        }

        return !_isAway;
    }
}
