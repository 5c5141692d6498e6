using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Fetches from one server until it has no partitions left: over a stream, or with long polls if it has no streams.</summary>
internal sealed class FetchLoop(Fetcher fetcher, FetchedPartHandler taker, string server, FetchLane mine)
{
    /// <summary>Completes when the server has no partitions any more, or the reader was disposed of. Never fails.</summary>
    public async Task RunAsync()
    {
        LongPoll? polls = null;
        int turn = 0;
        try
        {
            while (fetcher.Snapshot(server, mine, turn++) is { } cursors)
            {
                if (fetcher.MoveOn(server, mine))
                {
                    continue;
                }

                await fetcher.WaitForSpaceAsync().ConfigureAwait(false);
                if (polls is not null)
                {
                    await polls.FetchOnceAsync(cursors).ConfigureAwait(false);
                }
                else if (!await new FetchStream(fetcher, taker, server, mine).TryRunAsync().ConfigureAwait(false))
                {
                    polls = new LongPoll(fetcher, taker, server, mine);
                }
            }
        }
        catch (OperationCanceledException) when (fetcher.Stopping.IsCancellationRequested)
        {
            // The reader was disposed of.
        }
        catch (Exception e)
        {
            fetcher.Close(server, mine, e as LogBrokerException ?? new LogBrokerException(ErrorCode.Internal, e.Message, e));
        }
    }
}
