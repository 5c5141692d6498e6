using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems;
using LogBroker.Protocol;

namespace LogBroker.Bench.Load;

/// <summary>Tracks the owner of each partition, and since when the assignment has been balanced. Thread-safe.</summary>
internal sealed class EvenShares(Scenario scenario)
{
    private readonly Lock _lock = new();
    private readonly int[] _owners = [.. Enumerable.Repeat(-1, scenario.Partitions)];
    private readonly int[] _held = new int[scenario.Consumers];
    private readonly int _share = scenario.Partitions / scenario.Consumers;
    private int _even;
    private long _evenSinceTicks;
    private string? _broken;

    /// <summary>A timestamp of <see cref="Stopwatch"/>; null while the shares are not even.</summary>
    public long? EvenSinceTicks
    {
        get
        {
            lock (_lock)
            {
                return _even == _held.Length ? _evenSinceTicks : null;
            }
        }
    }

    /// <summary>Records that partitions were assigned to a member, or are being revoked.</summary>
    public void Change(int member, IReadOnlyList<TopicPartition> partitions, bool isMore)
    {
        lock (_lock)
        {
            _even -= _held[member] == _share ? 1 : 0;
            _held[member] += isMore ? partitions.Count : -partitions.Count;
            _even += _held[member] == _share ? 1 : 0;
            foreach (TopicPartition partition in partitions)
            {
                ref int owner = ref _owners[partition.Partition];
                if (isMore && owner >= 0)
                {
                    _broken ??= $"partition {partition.Partition} was given to member {member} while member {owner} held it";
                }

                owner = isMore ? member : -1;
            }

            _evenSinceTicks = Stopwatch.GetTimestamp();
        }
    }

    /// <summary>Returns the time since which the assignment has been balanced.</summary>
    /// <exception cref="BenchException">It is no longer balanced, or a partition had two owners.</exception>
    public long RequireStill() => Volatile.Read(ref _broken) is { } broken
        ? throw new BenchException(broken)
        : EvenSinceTicks ?? throw new BenchException("the shares of the members did not stay even");
}
