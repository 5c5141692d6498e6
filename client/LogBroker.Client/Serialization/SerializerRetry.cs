using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Repeats a call while it throws <see cref="SerializerUnavailableException"/>.</summary>
/// <param name="calls">The client's clock, log and backoff.</param>
/// <param name="limit">How long to try after the first failure; may be infinite.</param>
/// <param name="limitName">The option that sets the limit.</param>
internal readonly struct SerializerRetry(BrokerCalls calls, TimeSpan limit, string limitName)
{
    public async ValueTask<TResult> RunAsync<TState, TResult>(
        string topic, TState state, Func<TState, CancellationToken, ValueTask<TResult>> call, CancellationToken cancellation)
    {
        long? failedAt = null;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await call(state, cancellation).ConfigureAwait(false);
            }
            catch (SerializerUnavailableException e)
            {
                TimeProvider clock = calls.Options.TimeProvider;
                failedAt ??= clock.GetTimestamp();
                if (limit != Timeout.InfiniteTimeSpan && clock.GetElapsedTime(failedAt.Value) >= limit)
                {
                    string message = $"a serializer of {topic} was unavailable for {limitName} = {limit}: {e.Message}";
                    throw new LogBrokerException(ErrorCode.Timeout, message, e) { Topic = topic };
                }

                TimeSpan wait = calls.Retry.Wait(attempt);
                LogEvents.SerializerUnavailable(calls.Log, topic, wait.TotalSeconds, e.Message);
                await Task.Delay(wait, clock, cancellation).ConfigureAwait(false);
            }
        }
    }
}
