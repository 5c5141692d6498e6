using System.Diagnostics;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Requests keys of one partition. <paramref name="begin"/> is the timestamp from which the request timeout counts.</summary>
internal delegate Task<TableLookup[]> KeysRequest(byte[][] keys, long begin, CancellationToken cancellation);

/// <summary>
/// Coalesces concurrent look-ups in one partition. A look-up is sent immediately if no request is in flight; otherwise it waits for that
/// request and is batched with all other waiters. No look-up joins a request that was sent before it began, so a linearizable read stays
/// linearizable. Thread-safe.
/// </summary>
internal sealed class SharedLookups(KeysRequest request, TimeProvider clock)
{
    /// <summary>Keeps a shared request far below any broker's size limit, so that no key fails because of the size of another.</summary>
    private const int KeyBytesMax = 32 * 1024;

    private readonly Lock _lock = new();
    private readonly Queue<Lookup> _waiting = new();
    private bool _isInFlight;

    /// <summary>Looks up one key. Cancelling it does not affect the look-ups that share its request.</summary>
    public Task<TableLookup> GetAsync(byte[] key, CancellationToken cancellation)
    {
        long begin = clock.GetTimestamp();
        lock (_lock)
        {
            if (_isInFlight)
            {
                var lookup = new Lookup(key, begin, cancellation);
                _waiting.Enqueue(lookup);
                return lookup.Task;
            }

            _isInFlight = true;
        }

        return GetAloneAsync(key, begin, cancellation);
    }

    private async Task<TableLookup> GetAloneAsync(byte[] key, long begin, CancellationToken cancellation)
    {
        try
        {
            return (await request([key], begin, cancellation).ConfigureAwait(false))[0];
        }
        finally
        {
            _ = SendWaitingAsync();
        }
    }

    private async Task SendWaitingAsync()
    {
        while (TakeWaiting() is { } lookups)
        {
            // The request belongs to no single caller's trace.
            Activity.Current = null;
            while (lookups.Count > 0)
            {
                lookups.RemoveRange(0, await SendAsync(lookups).ConfigureAwait(false));
            }

            // The callers run first: their next keys then make one request instead of several small ones.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }

    /// <summary>Sends one request, with the deadline of the oldest look-up. Returns how many look-ups have ended.</summary>
    private async Task<int> SendAsync(List<Lookup> lookups)
    {
        long begin = lookups[0].Begin;
        int ended = 0;
        try
        {
            byte[][] keys = [.. lookups.Select(static l => l.Key)];
            foreach (TableLookup found in await request(keys, begin, CancellationToken.None).ConfigureAwait(false))
            {
                lookups[ended++].Succeed(found);
            }
        }
        catch (Exception e)
        {
            // After a timeout, only look-ups that began in the first twentieth of the elapsed time fail. Later ones are retried.
            bool isTimeOver = e is ServerUnreachableException or LogBrokerException { IsRetriable: true };
            long lastBegin = isTimeOver ? begin + ((clock.GetTimestamp() - begin) / 20) : long.MaxValue;
            while (ended < lookups.Count && lookups[ended].Begin <= lastBegin)
            {
                lookups[ended++].Fail(e);
            }
        }

        return ended;
    }

    /// <summary>The look-ups of the next request. Null when none waits; then no request is in flight.</summary>
    private List<Lookup>? TakeWaiting()
    {
        lock (_lock)
        {
            List<Lookup>? taken = null;
            int bytes = 0;
            while (_waiting.TryPeek(out Lookup? next)
                && (taken is null || (taken.Count < Limits.TableKeysMax && next.Key.Length <= KeyBytesMax - bytes)))
            {
                if (!_waiting.Dequeue().Task.IsCanceled)
                {
                    (taken ??= []).Add(next);
                    bytes += next.Key.Length;
                }
            }

            _isInFlight = taken is not null;
            return taken;
        }
    }

    private sealed class Lookup : TaskCompletionSource<TableLookup>
    {
        private readonly CancellationTokenRegistration _cancellation;

        public Lookup(byte[] key, long begin, CancellationToken cancellation)
            : base(TaskCreationOptions.RunContinuationsAsynchronously)
        {
            Key = key;
            Begin = begin;
            _cancellation = cancellation.UnsafeRegister(static (lookup, token) => ((Lookup)lookup!).TrySetCanceled(token), this);
        }

        public byte[] Key { get; }

        public long Begin { get; }

        public void Succeed(TableLookup found)
        {
            _cancellation.Unregister();
            TrySetResult(found);
        }

        public void Fail(Exception why)
        {
            _cancellation.Unregister();
            TrySetException(why);
        }
    }
}
