namespace LogBroker.Client;

/// <summary>
/// Logs a record that is not marked as done for long while later ones are, because nothing else shows why its partition's commits have
/// stopped. Each record is logged once. Used by the task that commits periodically.
/// </summary>
internal sealed class HeldBackCommits(ConsumerCore core)
{
    private static readonly TimeSpan LogAfter = TimeSpan.FromSeconds(30);

    private Dictionary<(HeldPartition Held, long Offset), (long Since, bool IsLogged)> _records = [];

    public void Check()
    {
        TimeProvider clock = core.Calls.Options.TimeProvider;
        var records = new Dictionary<(HeldPartition, long), (long, bool)>();
        foreach ((HeldPartition Held, long Offset) record in core.Partitions.RecordsThatHoldBackCommits())
        {
            (long since, bool isLogged) = _records.GetValueOrDefault(record, (clock.GetTimestamp(), false));
            TimeSpan waited = clock.GetElapsedTime(since);
            if (waited >= LogAfter && !isLogged)
            {
                LogEvents.CommitsHeldBack(core.Calls.Log, core.Options.GroupId, record.Held.Id, record.Offset, waited.TotalSeconds);
            }

            records[record] = (since, waited >= LogAfter);
        }

        _records = records;
    }
}
