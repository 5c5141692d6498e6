using System.Buffers;
using LogBroker.Client;
using Microsoft.AspNetCore.Http;

namespace LogBroker.HttpApi;

/// <summary>Reads a range of a topic, and a key of a table. Both return only committed records.</summary>
internal static class RecordReads
{
    private const int PrefetchBytes = 1024 * 1024;

    /// <summary>A read with a limit up to this is short: it prefetches only <see cref="ShortPrefetchBytes"/>, or one batch.</summary>
    private const int ShortRecordsMax = 100;

    private const int ShortPrefetchBytes = 64 * 1024;

    /// <summary>The options of a request's reader, which prefetches little because the client may be slow.</summary>
    public static ReadOptions OptionsOf(HttpCall call) => new()
    {
        PrefetchBytes = PrefetchBytes,
        FetchMaxBytes = PrefetchBytes,
        PartitionMaxBytes = PrefetchBytes / 4,
        UnreachableTimeout = ApiErrors.CallTimeout,
        ReuseBuffers = true,
        Filter = call.Api.Text("filter"),
    };

    /// <summary>A response fails rather than skip deleted records.</summary>
    public static void ThrowIfTruncated(in ReadEvent read)
    {
        if (read.Kind == ReadEventKind.Truncated)
        {
            throw RecordsDeletedException.OfRead(new(read.Topic, read.Partition), read.PreviousOffset, read.Offset);
        }
    }

    public static async Task ReadAsync(HttpCall call)
    {
        long left = call.Api.Number("limit") ?? long.MaxValue;
        if (left == 0)
        {
            throw new ArgumentException("limit is 0; it must be at least 1, or left out for all records");
        }

        Position from = call.PositionOf("from") ?? Position.Start;
        Position until = call.PositionOf("until") ?? Position.End;
        ReadOptions options = OptionsOf(call);
        if (left <= ShortRecordsMax && !options.HasFilter)
        {
            options = options with { IsShort = true, PrefetchBytes = ShortPrefetchBytes, FetchMaxBytes = ShortPrefetchBytes };
        }

        using var output = new RecordOutput(call, HttpResponses.JsonLines);
        bool awaitsRecords = false;
        await foreach (ReadEvent read in
            call.Client.ReadEventsAsync([call.Topic], from, until, call.Partitions, options, call.Cancellation))
        {
            ThrowIfTruncated(read);
            if (read.Kind == ReadEventKind.Record)
            {
                await output.AddAsync(ShownRecord.Of(read.Record));
                output.Buffer.Write("\n"u8);
                if (--left == 0)
                {
                    break;
                }
            }

            // The range ends after the last record of a partition, so the next event may be far off.
            awaitsRecords |= read.Kind == ReadEventKind.CaughtUp;
            if (output.IsFull || (awaitsRecords && read.Kind is ReadEventKind.CaughtUp or ReadEventKind.End))
            {
                await output.FlushAsync();
            }
        }

        await output.EndAsync();
    }

    /// <summary>Linearizable unless the request says otherwise, so that a script reads what it has just written.</summary>
    public static async Task GetAsync(HttpCall call)
    {
        byte[] key = call.Key ?? throw new ArgumentException("the parameter key is missing");
        KeyEncodings? encodings = await call.EncoderAsync("keySchema") is { } latest
            ? await KeyEncodings.FetchAsync(call.Client, call.Api.Required("keySchema"), latest, call.Cancellation)
            : null;
        using var output = new RecordOutput(call, HttpResponses.Json);
        var options = new TableReadOptions { Linearizable = call.Flag("linearizable") ?? true, Partitioner = call.Partitioner };
        await using var table = call.Client.OpenTable(call.Topic, Serde.Memory, Serde.Bytes, options);
        TableEntry<ReadOnlyMemory<byte>, byte[]?> entry = encodings is null
            ? await table.GetAsync(key, options, call.Cancellation)
            : (await encodings.GetNewestAsync(table, [key], warn: null, call.Cancellation))[0];
        if (!entry.HasValue)
        {
            throw new HttpApiException(StatusCodes.Status404NotFound, "UNKNOWN_KEY", $"the table {call.Topic} has no such key");
        }

        long timestampMs = entry.Timestamp?.ToUnixTimeMilliseconds() ?? -1;
        await output.AddAsync(
            new ShownRecord(call.Topic, entry.Partition, entry.Offset, timestampMs) { Key = entry.Key, Value = entry.Value });
        output.Buffer.Write("\n"u8);
        await output.EndAsync();
    }
}
