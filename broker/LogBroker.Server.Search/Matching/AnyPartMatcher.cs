using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>Matches a record if a test holds for its key, its value, or the name or value of a header. Immutable.</summary>
/// <param name="mayOccurIn">The pre-check, on the bytes of any number of records.</param>
/// <param name="occursIn">The test.</param>
internal sealed class AnyPartMatcher(Func<ReadOnlySpan<byte>, bool> mayOccurIn, Func<ReadOnlySpan<byte>, bool> occursIn) : IRecordMatcher
{
    public bool MayMatch(ReadOnlySpan<byte> records) => mayOccurIn(records);

    public bool Matches(in RecordParts record)
    {
        if (occursIn(record.Key.Span) || occursIn(record.Value.Span))
        {
            return true;
        }

        for (HeaderCursor headers = record.Headers; headers.MoveNext();)
        {
            if (occursIn(headers.Name) || occursIn(headers.Value.Span))
            {
                return true;
            }
        }

        return false;
    }
}
