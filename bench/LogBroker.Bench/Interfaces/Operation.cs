using System.Diagnostics;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Interfaces;

internal enum Interface
{
    Sdk,
    Kafka,
    Http,
    Cli,
    Console,
}

/// <summary>One row of the table: the same work through each interface that offers it.</summary>
internal abstract class Operation(string name, long count)
{
    public string Name => name;

    /// <summary>The name of the cheapest operation that is like this one.</summary>
    public string? Sibling { get; init; }

    /// <summary>Creates what the operation needs. It runs once, and is not timed.</summary>
    public Func<Task> Setup { get; init; } = () => Task.CompletedTask;

    public abstract IEnumerable<Interface> Interfaces { get; }

    /// <summary>Runs the operation once.</summary>
    /// <exception cref="BenchException">It did not do its work.</exception>
    public abstract Task<TimeSpan> TimeAsync(Interface through);

    protected void Check(long found)
    {
        if (found != count)
        {
            throw new BenchException($"counted {found} instead of {count}");
        }
    }
}

/// <summary>An operation that returns the number of items that it has received, which must be <paramref name="count"/>.</summary>
internal sealed class Query(string name, long count) : Operation(name, count)
{
    private readonly SortedDictionary<Interface, Func<Task<long>>> _ways = [];

    public override IEnumerable<Interface> Interfaces => _ways.Keys;

    public Func<Task<long>> this[Interface through]
    {
        get => _ways[through];
        init => _ways[through] = value;
    }

    public override async Task<TimeSpan> TimeAsync(Interface through)
    {
        long start = Stopwatch.GetTimestamp();
        long found = await this[through]();
        TimeSpan elapsed = Stopwatch.GetElapsedTime(start);
        Check(found);
        return elapsed;
    }
}

/// <summary>An operation that must raise a <paramref name="total"/>, such as a topic's records, by <paramref name="count"/>.</summary>
internal sealed class Change(string name, long count, Func<Task<long>> total) : Operation(name, count)
{
    private readonly SortedDictionary<Interface, Func<Task>> _ways = [];

    /// <summary>Runs before each run, and is not timed.</summary>
    public Func<Task> Prepare { get; init; } = () => Task.CompletedTask;

    public override IEnumerable<Interface> Interfaces => _ways.Keys;

    public Func<Task> this[Interface through]
    {
        get => _ways[through];
        init => _ways[through] = value;
    }

    public override async Task<TimeSpan> TimeAsync(Interface through)
    {
        await Prepare();
        long before = await total();
        long start = Stopwatch.GetTimestamp();
        await this[through]();
        TimeSpan elapsed = Stopwatch.GetElapsedTime(start);
        Check(await total() - before);
        return elapsed;
    }
}
