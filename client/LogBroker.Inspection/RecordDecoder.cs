using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>
/// Turns keys and values that name a schema into JSON (G17). One decoder can serve all clients of one cluster. Each client
/// fetches a schema once, with its own permissions, and they share the parsed schema. Thread-safe.
/// </summary>
internal sealed class RecordDecoder(TimeProvider time)
{
    private const int SchemasMax = 10_000;
    private const long TextCharsMax = 32 * 1024 * 1024;

    /// <summary>How long an id counts as unknown or forbidden. Its schema may still be imported, or allowed.</summary>
    private static readonly TimeSpan UnknownFor = TimeSpan.FromSeconds(10);

    private readonly ConditionalWeakTable<LogBrokerClient, ConcurrentDictionary<SchemaId, Entry>> _fetched = [];
    private readonly ConcurrentDictionary<SchemaId, LoadedSchema> _parsed = [];
    private long _textChars;

    /// <summary>Returns the record with its key and value decoded. One that fails keeps its bytes, and has the reason.</summary>
    /// <exception cref="LogBrokerException">The broker could not say whether a schema exists.</exception>
    public async ValueTask<ShownRecord> DecodeAsync(LogBrokerClient client, ShownRecord record, CancellationToken ct)
    {
        ReadOnlyMemory<byte> keyHeader = default;
        ReadOnlyMemory<byte> valueHeader = default;
        foreach (RecordHeader header in record.Headers)
        {
            if (header.Key == SchemaFrame.KeyHeader)
            {
                keyHeader = header.Value.GetValueOrDefault();
            }

            if (header.Key == SchemaFrame.ValueHeader)
            {
                valueHeader = header.Value.GetValueOrDefault();
            }
        }

        Decoding? key = await DecodeAsync(client, record.Key, keyHeader, ct).ConfigureAwait(false);
        Decoding? value = await DecodeAsync(client, record.Value, valueHeader, ct).ConfigureAwait(false);
        if (key is not null)
        {
            record = record with { Key = key.Shown, KeyDecoding = key };
        }

        return value is null ? record : record with { Value = value.Shown, ValueDecoding = value };
    }

    /// <summary>Decodes one key or value. Returns null if it names no schema.</summary>
    /// <param name="client">Fetches the schema if it is not cached.</param>
    /// <param name="content">The key or value.</param>
    /// <param name="header">The value of its schema header; empty if there is none.</param>
    /// <param name="ct">Cancels the fetch.</param>
    /// <exception cref="LogBrokerException">The broker could not say whether the schema exists.</exception>
    public async ValueTask<Decoding?> DecodeAsync(
        LogBrokerClient client, ReadOnlyMemory<byte>? content, ReadOnlyMemory<byte> header, CancellationToken ct)
    {
        if (content is not { } bytes || !SchemaFrame.TryRead(bytes.Span, header.Span, out SchemaFrame frame))
        {
            return null;
        }

        SchemaId id = frame.Id;
        ConcurrentDictionary<SchemaId, Entry> fetched = _fetched.GetOrAdd(client, static _ => []);
        if (!fetched.TryGetValue(id, out Entry? entry) || (entry.UnknownAt is { } at && time.GetElapsedTime(at) > UnknownFor))
        {
            fetched[id] = entry = await FetchAsync(client, id, ct).ConfigureAwait(false);
            if (Interlocked.Read(ref _textChars) > TextCharsMax || Math.Max(fetched.Count, _parsed.Count) > SchemasMax)
            {
                _fetched.Clear();
                _parsed.Clear();
                Interlocked.Exchange(ref _textChars, 0);
            }
        }

        return entry.Schema is { } schema ? Decode(schema, bytes, header) : new Decoding(id, bytes, null, entry.Failure);
    }

    private static Decoding Decode(LoadedSchema schema, ReadOnlyMemory<byte> bytes, ReadOnlyMemory<byte> header)
    {
        var json = new ArrayBufferWriter<byte>();
        if (schema.Decode(FrameOf(bytes, header), json) is { } reason)
        {
            return new Decoding(schema.Id, bytes, null, $"not a record of schema {schema.Id}: {reason}");
        }

        byte[] decoded = json.WrittenSpan.ToArray();
        return new Decoding(schema.Id, bytes, decoded, null) { FindTypes = () => schema.TypesOf(FrameOf(bytes, header), decoded) };
    }

    private static SchemaFrame FrameOf(ReadOnlyMemory<byte> bytes, ReadOnlyMemory<byte> header)
    {
        Invariant.Require(SchemaFrame.TryRead(bytes.Span, header.Span, out SchemaFrame frame));
        return frame;
    }

    private async Task<Entry> FetchAsync(LogBrokerClient client, SchemaId id, CancellationToken ct)
    {
        try
        {
            ResolvedSchema resolved = await LoadedSchema.FetchAsync(client, id, ct).ConfigureAwait(false);
            return new Entry(_parsed.GetOrAdd(id, Parse, resolved), null, null);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownSchema)
        {
            return new Entry(null, $"the registry has no schema {id}", time.GetTimestamp());
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
        {
            return new Entry(null, e.Message, time.GetTimestamp());
        }
        catch (FormatException e)
        {
            return new Entry(null, $"schema {id} cannot be parsed: {e.Message}", null);
        }
    }

    private LoadedSchema Parse(SchemaId id, ResolvedSchema resolved)
    {
        var schema = new LoadedSchema(resolved);
        Interlocked.Add(ref _textChars, schema.TextChars);
        return schema;
    }

    private sealed record Entry(LoadedSchema? Schema, string? Failure, long? UnknownAt);
}
