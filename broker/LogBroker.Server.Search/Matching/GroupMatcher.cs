using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>Joins matchers by <c>and</c> or by <c>or</c>. Immutable.</summary>
internal sealed class GroupMatcher(IRecordMatcher[] parts, bool needsAll) : IRecordMatcher
{
    public bool MayMatch(ReadOnlySpan<byte> records)
    {
        foreach (IRecordMatcher part in parts)
        {
            if (part.MayMatch(records) != needsAll)
            {
                return !needsAll;
            }
        }

        return needsAll;
    }

    public bool Matches(in RecordParts record)
    {
        foreach (IRecordMatcher part in parts)
        {
            if (part.Matches(record) != needsAll)
            {
                return !needsAll;
            }
        }

        return needsAll;
    }

    /// <summary>A part that is false decides <c>and</c>, and one that is true decides <c>or</c>, whatever the others are.</summary>
    public bool? MatchesWithout(in RecordParts record, SchemaParts undecoded)
    {
        bool isDecided = true;
        foreach (IRecordMatcher part in parts)
        {
            bool? matches = part.MatchesWithout(record, undecoded);
            if (matches is null)
            {
                isDecided = false;
            }
            else if (matches != needsAll)
            {
                return matches;
            }
        }

        return isDecided ? needsAll : null;
    }
}

/// <summary>Matches the records that another matcher does not. Its pre-check rules nothing out. Immutable.</summary>
internal sealed class NotMatcher(IRecordMatcher negated) : IRecordMatcher
{
    public bool MayMatch(ReadOnlySpan<byte> records) => true;

    public bool Matches(in RecordParts record) => !negated.Matches(record);

    public bool? MatchesWithout(in RecordParts record, SchemaParts undecoded) => !negated.MatchesWithout(record, undecoded);
}
