using System.Buffers;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.HttpApi;

/// <summary>
/// Follows a topic as server-sent events. Each event has an <see cref="EventId"/>, from which any node resumes. The stream fails rather
/// than skip a record. Heartbeats have an id and no data, so a client's position also passes the records that a filter drops.
/// </summary>
internal sealed class EventStream(HttpCall call, RecordOutput output, EventId position)
{
    /// <summary>Keeps an id within the size of a request's headers.</summary>
    private const int PartitionsMax = 500;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(5);

    private long _heartbeatAt = call.Api.Time.GetTimestamp();

    public static async Task FollowAsync(HttpCall call)
    {
        using var output = new RecordOutput(call, HttpResponses.Events);
        TopicMetadata topic = await call.Client.Metadata.RefreshAsync(call.Topic, call.Cancellation);

        // A browser that reconnects keeps the URL and adds the header, so the header wins.
        string? last = call.Context.Request.Headers["Last-Event-ID"] is [{ Length: > 0 } header] ? header : call.Api.Text("lastEventId");
        EventId? resumed = last is null ? null : EventId.Parse(last);
        if (resumed?.TopicId is { } topicId && topicId != topic.TopicId)
        {
            throw new ArgumentException(
                $"Last-Event-ID belongs to another topic than {ShownValue.Of(topic.Name)} is now; if this one has the same offsets, as a "
                    + "promoted mirror does, send only the part after the slash");
        }

        int[]? chosen = call.Partitions;
        var offsets = resumed?.Offsets.Where(pair => chosen?.Contains(pair.Key) != false).ToDictionary() ?? [];
        var stream = new EventStream(call, output, new EventId(topic.TopicId, new(offsets)));
        await stream.AddPartitionsAsync(topic, resumed is null ? call.PositionOf("from") ?? Position.End : Position.Start);

        // Keeps nginx from buffering the events.
        call.Context.Response.Headers["X-Accel-Buffering"] = "no";
        while (true)
        {
            await stream.SendUntilPartitionsChangeAsync();
        }
    }

    /// <summary>Adds the partitions that the position lacks. True if there were any.</summary>
    private async Task<bool> AddPartitionsAsync(TopicMetadata topic, Position from)
    {
        int[] added = [.. (call.Partitions ?? topic.Partitions.Select(p => p.Partition)).Except(position.Offsets.Keys)];
        if (position.Offsets.Count + added.Length > PartitionsMax)
        {
            throw new LogBrokerException(
                ErrorCode.LimitExceeded, $"one stream follows at most {PartitionsMax} partitions; choose some with partition=0,1,2");
        }

        foreach (var listed in added.Length == 0 ? [] : await call.Client.ListOffsetsAsync(topic.Name, from, added, call.Cancellation))
        {
            position.Offsets[listed.Partition] = listed.Offset;
        }

        return added.Length > 0;
    }

    private async Task SendUntilPartitionsChangeAsync()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        ReadOptions options = RecordReads.OptionsOf(call) with
        {
            StartPositions = position.Offsets.ToDictionary(p => new TopicPartition(call.Topic, p.Key), p => Position.At(p.Value)),
        };
        int[] partitions = [.. options.StartPositions.Keys.Select(p => p.Partition)];
        await using IAsyncEnumerator<ReadEvent> events =
            call.Client.ReadEventsAsync([call.Topic], Position.Start, null, partitions, options, stop.Token).GetAsyncEnumerator();
        Task<bool>? waiting = null;
        try
        {
            while (true)
            {
                if (call.Api.Time.GetElapsedTime(_heartbeatAt) >= HeartbeatInterval && await HeartbeatAsync())
                {
                    return;
                }

                // A completed move is a cached task, so a backlog costs no allocation here.
                waiting ??= events.MoveNextAsync().AsTask();
                if (!output.IsEmpty && (!waiting.IsCompletedSuccessfully || output.IsFull))
                {
                    await output.FlushAsync();
                }

                if (!waiting.IsCompleted)
                {
                    TimeSpan left = HeartbeatInterval - call.Api.Time.GetElapsedTime(_heartbeatAt);
                    Task wait = waiting.WaitAsync(TimeSpan.FromTicks(Math.Max(left.Ticks, 0)), call.Api.Time);
                    await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    continue;
                }

                await waiting;
                waiting = null;
                await AddAsync(events.Current);
            }
        }
        finally
        {
            // The reader must not be disposed of while it moves.
            await stop.CancelAsync();
            await (waiting ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The response begins with the reader's first event, so that a denial or a deleted offset gets its status.</summary>
    private async ValueTask AddAsync(ReadEvent read)
    {
        RecordReads.ThrowIfTruncated(read);
        if (output.IsEmpty && !call.Context.Response.HasStarted)
        {
            position.EndEvent(output.Buffer);
        }

        if (read.Kind != ReadEventKind.Record)
        {
            position.Offsets[read.Partition] = Math.Max(position.Offsets[read.Partition], read.Offset);
            return;
        }

        output.Buffer.Write("data: "u8);
        await output.AddAsync(ShownRecord.Of(read.Record));
        output.Buffer.Write("\n"u8);
        position.Offsets[read.Partition] = read.Offset + 1;
        position.EndEvent(output.Buffer);
    }

    /// <summary>Sends the position, and looks for added partitions. True if the reader must start again with them.</summary>
    private async Task<bool> HeartbeatAsync()
    {
        position.EndEvent(output.Buffer);
        await output.FlushAsync();
        TopicMetadata topic = await call.Client.Metadata.GetAsync(call.Topic, call.Cancellation);
        if (topic.TopicId != position.TopicId)
        {
            throw new LogBrokerException(
                ErrorCode.UnknownTopicOrPartition, $"topic {ShownValue.Of(topic.Name)} was deleted and created again");
        }

        _heartbeatAt = call.Api.Time.GetTimestamp();
        return await AddPartitionsAsync(topic, Position.Start);
    }
}
