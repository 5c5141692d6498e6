using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Requests for a replay. They are records in the checkpoint topic, which a replay may already read.</summary>
internal sealed class ReplayRequests(LogBrokerClient client, string deadLetterTopic, string replayGroup)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    /// <summary>The broker audits each denial.</summary>
    private static readonly TimeSpan DeniedInterval = TimeSpan.FromMinutes(10);

    private readonly CheckpointTopic _topic = new(client, deadLetterTopic);
    private readonly string _key = replayGroup + "/request";
    private long _next;

    public Task AddAsync(CancellationToken cancellation) =>
        _topic.SaveAsync([(_key, client.Options.TimeProvider.GetUtcNow().ToString("O", CultureInfo.InvariantCulture))], cancellation);

    /// <summary>Skips the requests so far, because the replay that starts next serves them all.</summary>
    public async Task SkipAllAsync(CancellationToken cancellation)
    {
        try
        {
            _next = (await client.ListOffsetsAsync(_topic.Name, Position.End, [0], cancellation).ConfigureAwait(false))[0].Offset;
        }
        catch (LogBrokerException e) when (e.Reason is ErrorCode.UnknownTopicOrPartition or ErrorCode.NotAuthorized)
        {
            _next = 0;
        }
    }

    /// <summary>Waits for the next request, also while the topic is missing or unavailable.</summary>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        byte[] key = Encoding.UTF8.GetBytes(_key);
        while (true)
        {
            TimeSpan interval = RetryInterval;
            try
            {
                if (await client.ReadAsync(_topic.Name, Position.At(_next), until: null, [0], new() { AllowGaps = true }, cancellation)
                    .AnyAsync(record => record.Key.GetValueOrDefault().Span.SequenceEqual(key), cancellation).ConfigureAwait(false))
                {
                    return;
                }
            }
            catch (LogBrokerException e)
            {
                // A topic that is created again starts at offset 0.
                if (e.Reason is ErrorCode.UnknownTopicOrPartition or ErrorCode.OffsetOutOfRange)
                {
                    _next = 0;
                }

                if (e.Reason == ErrorCode.NotAuthorized)
                {
                    interval = DeniedInterval;
                }
            }

            await Task.Delay(interval, client.Options.TimeProvider, cancellation).ConfigureAwait(false);
        }
    }
}
