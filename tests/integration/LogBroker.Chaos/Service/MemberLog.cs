using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Chaos;

/// <summary>One member's ownership of one partition, from the assignment until the partition is revoked or lost.</summary>
internal sealed class Ownership(string member)
{
    public string Member => member;

    /// <summary>True if the member logged that it lost its session while it owned the partition.</summary>
    public bool IsLost { get; set; }
}

/// <summary>Writes the log of one service instance to a file, and tracks its ownerships by the SDK's events. Thread-safe.</summary>
internal sealed class MemberLog(string directory, string member) : ILoggerProvider, ILogger
{
    private const int PartitionsAssignedEvent = 400;
    private const int PartitionsLostEvent = 401;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Ownership> _ownerships = [];

    /// <summary>The latest ownership of a partition. The SDK logs an assignment before it reads the partition.</summary>
    public Ownership OwnershipOf(TopicPartition partition)
    {
        lock (_lock)
        {
            return _ownerships[partition.ToString()];
        }
    }

    public void Write(string line)
    {
        lock (_lock)
        {
            File.AppendAllText(Path.Combine(directory, $"{member}.log"), $"{TimeProvider.System.GetUtcNow():O} {line}\n");
        }
    }

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        lock (_lock)
        {
            if (eventId.Id == PartitionsAssignedEvent)
            {
                foreach (string partition in PartitionsIn(state, "Added"))
                {
                    _ownerships[partition] = new Ownership(member);
                }
            }
            else if (eventId.Id == PartitionsLostEvent)
            {
                foreach (string partition in PartitionsIn(state, "Partitions"))
                {
                    _ownerships.GetValueOrDefault(partition)?.IsLost = true;
                }
            }
        }

        Write($"{logLevel} {eventId.Id}: {formatter(state, exception)} {exception}".TrimEnd());
    }

    public void Dispose()
    {
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    private static string[] PartitionsIn(object? state, string field)
    {
        var fields = (IEnumerable<KeyValuePair<string, object?>>)state!;
        return ((string)fields.Single(pair => pair.Key == field).Value!).Split(", ");
    }
}
