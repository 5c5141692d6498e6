using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A broker error that concerns some records of a batch, or their number. It identifies the records that cannot be written and limits the
/// batches of the others. The broker names no records when a batch is too large, so that batch is split until its parts fit.
/// </summary>
internal sealed class RecordRejection
{
    /// <summary>No topic has a lower limit, so a smaller value in an error is ignored.</summary>
    private const int BatchBytesMin = 256;

    private readonly IReadOnlyList<(int First, int Last)>? _rejectedRanges;
    private int _rangeIndex;
    private string? _reason;

    private RecordRejection(LogBrokerException error, IReadOnlyList<(int First, int Last)>? named)
    {
        Error = error;
        _rejectedRanges = named;
    }

    public LogBrokerException Error { get; }

    /// <summary>The maximum size of a rebuilt batch, in bytes before compression.</summary>
    public int BytesMax { get; private init; } = Limits.BatchBytesMax;

    /// <summary>The maximum number of records in a rebuilt batch.</summary>
    public int RecordsMax { get; private init; } = Limits.RecordsPerBatchMax;

    /// <summary>Interprets an error. Returns null if it does not concern single records, or if splitting cannot help.</summary>
    public static RecordRejection? Of(OutgoingBatch batch, LogBrokerException error)
    {
        // A broker that names records has already checked whether an earlier attempt was written.
        if (RefusedRecords.TryRead(error.Details, batch.Records, out IReadOnlyList<(int First, int Last)>? named))
        {
            return new RecordRejection(error, named);
        }

        if (error.Reason != ErrorCode.RecordTooLarge || batch.Records == 1 || batch.MayBeWritten)
        {
            return null;
        }

        return BatchBytesMaxOf(error) is { } bytesMax && bytesMax < batch.Builder.Bytes
            ? new RecordRejection(error, null) { BytesMax = bytesMax }
            : new RecordRejection(error, null) { RecordsMax = (batch.Records + 1) / 2 };
    }

    /// <summary>The topic's batch size limit that an error reports, or null.</summary>
    public static int? BatchBytesMaxOf(LogBrokerException error) =>
        error.Reason == ErrorCode.RecordTooLarge
        && error.Details.ContainsKey("size")
        && error.Details.TryGetValue("limit", out string? text)
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int limit)
        && limit >= BatchBytesMin
            ? limit
            : null;

    /// <summary>Whether a record cannot be written. Called for all records of the batch, in order.</summary>
    public bool Rejects(int index)
    {
        if (_rejectedRanges is null)
        {
            return false;
        }

        while (_rangeIndex < _rejectedRanges.Count && _rejectedRanges[_rangeIndex].Last < index)
        {
            _rangeIndex++;
        }

        bool isRejected = _rangeIndex < _rejectedRanges.Count && _rejectedRanges[_rangeIndex].First <= index;
        if (isRejected && Error.Reason == ErrorCode.InvalidRecord && RefusedRecords.ReasonFrom(Error.Details, index) is { } reason)
        {
            _reason = reason;
        }

        return isRejected;
    }

    /// <summary>The error message for the record that <see cref="Rejects"/> has just rejected.</summary>
    public string Describe(long timestampMs) => Error.Reason switch
    {
        ErrorCode.RecordWithoutKey =>
            "the record has no key, and the topic's cleanup.policy compact keeps the newest record of each key",
        ErrorCode.InvalidTimestamp
            when Error.Details.TryGetValue("timestampMsMin", out string? min)
                && Error.Details.TryGetValue("timestampMsMax", out string? max) =>
            string.Create(CultureInfo.InvariantCulture, $"the record's timestamp {timestampMs} ms is outside [{min}, {max}], ")
            + "which the topic's message.timestamp.before.max.ms and message.timestamp.after.max.ms allow",
        _ => _reason ?? Error.Message,
    };
}
