using LogBroker.Protocol;

namespace LogBroker.Server.Search;

/// <summary>
/// Matches as another matcher does, and finds out which fields of a search no record has (I14). A field costs nothing once it was seen.
/// One serves all partitions of a call. Thread-safe.
/// </summary>
public sealed class FieldWatch(IRecordMatcher matcher, IEnumerable<SearchCondition> conditions) : IRecordMatcher
{
    /// <summary>Each field that is absent costs another pass over the bytes.</summary>
    private const int FieldsMax = 8;

    private readonly Lock _lock = new();
    private volatile FieldPresence[] _unseen =
        [.. conditions.Select(static c => new FieldPresence(c)).DistinctBy(static field => field.Absence).Take(FieldsMax)];

    /// <summary>A note for each field that no record has had so far.</summary>
    public IEnumerable<string> Absences => _unseen.Select(static presence => presence.Absence);

    public bool MayMatch(ReadOnlySpan<byte> records)
    {
        foreach (FieldPresence field in _unseen)
        {
            if (field.MayMatch(records))
            {
                return true;
            }
        }

        return matcher.MayMatch(records);
    }

    public bool Matches(in RecordParts record)
    {
        Watch(record);
        return matcher.Matches(record);
    }

    public bool? MatchesWithout(in RecordParts record, SchemaParts undecoded)
    {
        Watch(record);
        return matcher.MatchesWithout(record, undecoded);
    }

    private void Watch(in RecordParts record)
    {
        foreach (FieldPresence field in _unseen)
        {
            if (field.Matches(record))
            {
                OnSeen(field);
            }
        }
    }

    private void OnSeen(FieldPresence field)
    {
        lock (_lock)
        {
            _unseen = Array.FindAll(_unseen, other => other != field);
        }
    }
}
