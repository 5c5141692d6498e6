using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>The result of a lookup, or the reason why it is unknown.</summary>
internal sealed record Lookup<T>(T? Value, string? Failure)
    where T : class;

/// <summary>Runs the lookups of one plan. What fails, or is not found within seconds, is unknown, and stops nothing. Thread-safe.</summary>
internal sealed class PlanLookups(LogBrokerClient client, CancellationToken cancellation)
{
    public static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(5);

    private readonly long _started = client.Options.TimeProvider.GetTimestamp();

    public LogBrokerClient Client => client;

    /// <summary>Do not dispose of it: that would dispose of the client.</summary>
    public TopicSurvey Topics { get; } = new(client, client);

    /// <summary>All lookups share <see cref="TimeMax"/>, so run the independent ones at the same time.</summary>
    public async Task<Lookup<T>> RunAsync<T>(Func<CancellationToken, Task<T>> lookup)
        where T : class
    {
        TimeProvider time = client.Options.TimeProvider;
        TimeSpan left = TimeMax - time.GetElapsedTime(_started);
        using var timeout = new CancellationTokenSource(left > TimeSpan.Zero ? left : TimeSpan.Zero, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            either.Token.ThrowIfCancellationRequested();
            return new Lookup<T>(await lookup(either.Token), null);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new Lookup<T>(null, $"the lookup took longer than {TimeMax.TotalSeconds} s");
        }
        catch (LogBrokerException e)
        {
            return new Lookup<T>(null, e.Message);
        }
    }

    /// <summary>The queues that the caller may describe.</summary>
    public Task<Lookup<QueueDefinition[]>> QueuesAsync() => RunAsync(async ct => await client.Queues.ListAsync(ct).ToArrayAsync(ct));
}
