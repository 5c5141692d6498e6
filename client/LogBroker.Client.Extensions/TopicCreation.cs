using LogBroker.Protocol;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client.Extensions;

/// <summary>A topic that must exist before the host starts its services.</summary>
internal sealed record RequiredTopic(string? Cluster, string Name, Action<TopicSpec>? Configure);

/// <summary>
/// Ensures the required topics in the order of their registration. It uses <see cref="StartingAsync"/>, because a host completes that
/// step before it starts any service, also when it starts them concurrently.
/// </summary>
internal sealed class TopicCreation(IServiceProvider provider, IEnumerable<RequiredTopic> topics) : IHostedLifecycleService
{
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        foreach (RequiredTopic topic in topics)
        {
            await EnsureAsync(new ClusterServices(provider, topic.Cluster).Client, topic, cancellationToken).ConfigureAwait(false);
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static async Task EnsureAsync(LogBrokerClient client, RequiredTopic topic, CancellationToken cancellation)
    {
        LogBrokerException? failure = null;
        try
        {
            while (true)
            {
                try
                {
                    await client.Topics.EnsureAsync(topic.Name, topic.Configure, cancellation).ConfigureAwait(false);
                    return;
                }
                catch (LogBrokerException e) when (IsTransient(e))
                {
                    failure = e;
                    client.Options.LoggerFactory.CreateLogger("LogBroker.Client").LogWarning(
                        107, "the host waits to start until topic {Topic} can be created or found: {Message}", topic.Name, e.Message);
                    await Task.Delay(Backoff, client.Options.TimeProvider, cancellation).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException e) when (cancellation.IsCancellationRequested)
        {
            string reason = failure?.Message ?? $"the request to {client.Options.Servers} has not completed";
            throw new OperationCanceledException(
                $"the host's start was cancelled or timed out while it waited for topic {topic.Name}: {reason}",
                failure ?? (Exception)e,
                cancellation);
        }
    }

    /// <summary>A topic is unknown here only if it was reported to exist, and then deleted or requested from a lagging node.</summary>
    private static bool IsTransient(LogBrokerException error) =>
        error.IsRetriable || error.Reason is ErrorCode.OutcomeUnknown or ErrorCode.UnknownTopicOrPartition;
}
