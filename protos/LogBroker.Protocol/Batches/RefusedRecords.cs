using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;

namespace LogBroker.Protocol;

/// <summary>
/// Lists the records that caused a batch to be refused, so that a client can resend the others. The list is error metadata: ascending
/// zero-based indexes such as <c>3,17-20</c>. All of them have the reported fault. Records with another fault, and those omitted from a
/// long list, are reported on a later attempt. Pure and thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RefusedRecords
{
    /// <summary>The key of the metadata.</summary>
    public const string MetadataKey = "refusedRecords";

    /// <summary>
    /// With a record's index, the key of the reason for an <see cref="ErrorCode.InvalidRecord"/>. A listed record without this key has the
    /// reason of the listed record before it.
    /// </summary>
    public const string ReasonKeyPrefix = "reason.";

    /// <summary>The list ends once it has this many reasons.</summary>
    internal const int ReasonsMax = 64;

    /// <summary>The maximum number of ranges in the list.</summary>
    internal const int RangesMax = 4096;

    /// <summary>True when the error names records.</summary>
    public static bool AreNamedBy(BrokerError error) => error.Metadata.ContainsKey(MetadataKey);

    /// <summary>Reads the record indexes; false when there are none, or they do not fit a batch of that size.</summary>
    public static bool TryRead(
        IReadOnlyDictionary<string, string> metadata,
        int recordsCount,
        [NotNullWhen(true)] out IReadOnlyList<(int First, int Last)>? ranges)
    {
        ranges = null;
        if (!metadata.TryGetValue(MetadataKey, out string? text))
        {
            return false;
        }

        var found = new List<(int First, int Last)>();
        int next = 0;
        foreach (Range part in text.AsSpan().Split(','))
        {
            ReadOnlySpan<char> range = text.AsSpan()[part];
            int dash = range.IndexOf('-');
            ReadOnlySpan<char> firstText = dash < 0 ? range : range[..dash];
            ReadOnlySpan<char> lastText = dash < 0 ? range : range[(dash + 1)..];
            if (!int.TryParse(firstText, NumberStyles.None, CultureInfo.InvariantCulture, out int first)
                || !int.TryParse(lastText, NumberStyles.None, CultureInfo.InvariantCulture, out int last)
                || first < next || last < first || last >= recordsCount)
            {
                return false;
            }

            found.Add((first, last));
            next = last + 1;
        }

        ranges = found;
        return true;
    }

    /// <summary>Returns the reason that begins with a listed record, or null; see <see cref="ReasonKeyPrefix"/>.</summary>
    public static string? ReasonFrom(IReadOnlyDictionary<string, string> metadata, int index) =>
        metadata.GetValueOrDefault(ReasonKeyOf(index));

    /// <summary>Adds the offending records to the error, if the fault is per record and the records can be read.</summary>
    internal static BrokerError AddIndexes(BrokerError error, RecordBatch batch, in BatchRules rules)
    {
        using var memory = new RecordMemory();
        int bytesMax = InflationBounds.Of(batch.Records.Length, InflationBounds.BytesMax);
        if (!ConcernsRecords(error.Code) || RecordCodecs.Open(batch, bytesMax, memory, out ReadOnlySpan<byte> records) is not null)
        {
            return error;
        }

        var indexList = new StringBuilder();
        var reasons = new Dictionary<string, string>();
        string? lastReason = null;
        int ranges = 0;
        int first = -1;
        int at = 0;
        for (int i = 0; i < batch.RecordsCount && ranges < RangesMax && reasons.Count < ReasonsMax; i++)
        {
            if (RecordLayout.TryRead(records, at, int.MaxValue, out RecordLayout record, out _) != RecordFault.None)
            {
                return error;
            }

            at = record.End;
            string? reason = error.Code == ErrorCode.InvalidRecord ? rules.RecordCheck!.FindFault(new RecordParts(records, record)) : null;
            if (reason is not null && reason != lastReason)
            {
                reasons[ReasonKeyOf(i)] = reason;
                lastReason = reason;
            }

            bool isRefused = reason is not null || HasFault(record, error.Code, batch, rules);
            if (isRefused && first < 0)
            {
                first = i;
            }

            bool isLast = i == batch.RecordsCount - 1 || reasons.Count == ReasonsMax;
            if (first >= 0 && (!isRefused || isLast))
            {
                int last = isRefused ? i : i - 1;
                indexList.Append(ranges++ == 0 ? "" : ",").Append(CultureInfo.InvariantCulture, $"{first}");
                if (last > first)
                {
                    indexList.Append(CultureInfo.InvariantCulture, $"-{last}");
                }

                first = -1;
            }
        }

        return ranges == 0 ? error : error with
        {
            Metadata = new Dictionary<string, string>(error.Metadata.Concat(reasons)) { [MetadataKey] = indexList.ToString() },
        };
    }

    private static string ReasonKeyOf(int index) => string.Create(CultureInfo.InvariantCulture, $"{ReasonKeyPrefix}{index}");

    private static bool ConcernsRecords(ErrorCode code) =>
        code is ErrorCode.InvalidTimestamp or ErrorCode.RecordWithoutKey or ErrorCode.InvalidArgument or ErrorCode.InvalidRecord;

    private static bool HasFault(in RecordLayout record, ErrorCode fault, RecordBatch batch, in BatchRules rules) => fault switch
    {
        ErrorCode.RecordWithoutKey => record.Key.IsNull,
        ErrorCode.InvalidArgument => record.HeadersCount > rules.HeadersMax,
        ErrorCode.InvalidTimestamp => !rules.Accepts(unchecked(batch.BaseTimestampMs + record.TimestampDeltaMs)),
        _ => false,
    };
}
