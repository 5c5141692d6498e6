using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Fetches from one server until it has no partitions left: over a stream, or with long polls if the read is short or has a filter.
/// </summary>
internal sealed class FetchLoop(Fetcher fetcher, FetchedPartHandler handler, string server, ServerCursors assigned)
{
    /// <summary>Completes when the server has no partitions any more, or the reader was disposed of. Never fails.</summary>
    public async Task RunAsync()
    {
        LongPoll? polls = fetcher.Options.HasFilter || fetcher.Options.IsShort ? new LongPoll(fetcher, handler, server, assigned) : null;
        int rotation = 0;
        try
        {
            while (fetcher.Snapshot(server, assigned, rotation++) is { } cursors)
            {
                if (fetcher.RerouteMoved(server, assigned))
                {
                    continue;
                }

                await fetcher.WaitForSpaceAsync().ConfigureAwait(false);
                if (polls is not null)
                {
                    await polls.FetchOnceAsync(cursors).ConfigureAwait(false);
                }
                else
                {
                    await new FetchCall(fetcher, handler, server, assigned).RunAsync().ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (fetcher.Stopping.IsCancellationRequested)
        {
            // The reader was disposed of.
        }
        catch (Exception e)
        {
            fetcher.FailServer(server, assigned, e as LogBrokerException ?? new LogBrokerException(ErrorCode.Internal, e.Message, e));
        }
    }
}
