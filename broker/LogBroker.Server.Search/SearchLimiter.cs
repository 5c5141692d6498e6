using System.Threading.Channels;
using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>
/// Limits a node's concurrent searches, and the cores they use, to protect producers and consumers. Each search step waits for a slot in
/// FIFO order. Thread-safe.
/// </summary>
public sealed class SearchLimiter
{
    private readonly Channel<bool> _taken = Channel.CreateBounded<bool>(Concurrency);
    private int _searches;

    /// <summary>How many steps run at once: half the cores, but at least two.</summary>
    public static int Concurrency => Math.Max(2, Environment.ProcessorCount / 2);

    /// <summary>Counts a search until <see cref="Leave"/>. Returns BUSY at the limit, else null.</summary>
    public BrokerError? Enter()
    {
        if (Interlocked.Increment(ref _searches) <= Limits.SearchesPerNodeMax)
        {
            return null;
        }

        Leave();
        return new BrokerError(
            ErrorCode.Busy, $"this node runs {Limits.SearchesPerNodeMax} searches, which is its limit; try again when one has ended");
    }

    public void Leave() => Interlocked.Decrement(ref _searches);

    /// <summary>Waits for a slot, which is held until <see cref="Release"/>.</summary>
    public ValueTask WaitAsync(CancellationToken cancellation) => _taken.Writer.WriteAsync(true, cancellation);

    public void Release() => _taken.Reader.TryRead(out _);
}
