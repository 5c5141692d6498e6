using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>Reads one record in full.</summary>
internal static class RecordApi
{
    /// <summary>All bytes of one record in Base64, the JSON of a key or value with a schema, and the origin of a dead letter.</summary>
    public static async Task<object> ReadAsync(ApiCall call)
    {
        ConsumedRecord record = await SingleRecord.ReadAsync(call);
        var rows = new RecordRows(call);
        ShownRecord shown = await rows.DecodeAsync(ShownRecord.Of(record));
        DeadLetter? letter = DeadLetter.From(record.Headers);
        return new
        {
            record.Partition,
            record.Offset,
            Time = record.TimestampMs,
            record.Key,
            record.Value,
            Headers = letter is null ? record.Headers : DeadLetter.OriginalHeaders(record.Headers),
            HeadersOfCopy = letter is null ? null : DeadLetter.HeadersOfCopy(record.Headers),
            DecodedKey = Decoded.Of(shown.KeyDecoding),
            DecodedValue = rows.Failure is { } failure ? new Decoded(null, null, failure) : Decoded.Of(shown.ValueDecoding),
            DeadLetter = letter is null ? null : new { Origin = letter, letter.HasRecord },
        };
    }

    private sealed record Decoded(string? Schema, byte[]? Json, string? Failure)
    {
        public static Decoded? Of(Decoding? decoding) =>
            decoding is null ? null : new(decoding.Id.ToString(), decoding.Json, decoding.Failure);
    }
}
