using System.Diagnostics;

namespace LogBroker.Load;

/// <summary>
/// The open-loop send times of one producer, independent of how long earlier records took. Producers are interleaved, so that their
/// combined rate is even.
/// </summary>
/// <param name="StartTicks">When the first record of all is due, a timestamp of <see cref="Stopwatch"/>.</param>
/// <param name="RecordsPerSecond">All producers together.</param>
/// <param name="Producer">This one, from 0.</param>
/// <param name="Producers">The number of producers.</param>
internal readonly record struct Schedule(long StartTicks, int RecordsPerSecond, int Producer, int Producers)
{
    /// <summary>When this producer's record is due; records count from 0. Exact for years: errors do not accumulate.</summary>
    public long DueTicks(long record) =>
        StartTicks + (long)((Int128)((record * Producers) + Producer) * Stopwatch.Frequency / RecordsPerSecond);
}
