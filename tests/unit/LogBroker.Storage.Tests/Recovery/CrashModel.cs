namespace LogBroker.Storage.Tests;

/// <summary>
/// The allowed states of a log after a crash: a prefix of all appended records that includes the flushed ones, with a log start that was
/// reached or requested.
/// </summary>
internal sealed class CrashModel
{
    private readonly List<(int Epoch, byte[] Value)> _appended = [];

    /// <summary>Records known to be durable, counted from offset 0.</summary>
    public int Durable { get; private set; }

    /// <summary>The log start that was reached.</summary>
    public long Start { get; private set; }

    /// <summary>The log start that was requested last.</summary>
    public long RequestedStart { get; private set; }

    /// <summary>Whether each topic exists; null while it is being created or deleted.</summary>
    public Dictionary<string, bool?> Topics { get; } = [];

    public int End => _appended.Count;

    public void Append(int epoch, byte[] value) => _appended.Add((epoch, value));

    public void Flushed(int end) => Durable = Math.Max(Durable, end);

    public void StartMoves(long to) => RequestedStart = to;

    public void StartMoved() => Start = RequestedStart;

    public void BeginTruncation(int end) => Durable = Math.Min(Durable, end);

    public void CompleteTruncation(int end) => _appended.RemoveRange(end, _appended.Count - end);

    /// <summary>Checks a recovered log against the allowed states, and continues from its state.</summary>
    public void Check(PartitionLog log, List<(long Offset, int Epoch, byte[] Value)> records, string when)
    {
        LogBounds bounds = log.Bounds;
        long start = bounds.LogStart.Value;
        Assert.True(start == Start || start == RequestedStart, $"{when}: log start {start}, not {Start} or {RequestedStart}");
        Assert.True(bounds.End.Value >= Durable, $"{when}: end {bounds.End}, but {Durable} records were flushed");
        Assert.True(bounds.End.Value <= End, $"{when}: end {bounds.End}, but only {End} records were appended");
        Assert.Equal(bounds.Appended, bounds.Durable);
        Assert.Equal(bounds.End.Value - start, records.Count);
        foreach ((long offset, int epoch, byte[] value) in records)
        {
            (int dueEpoch, byte[] dueValue) = _appended[(int)offset];
            Assert.True(value.AsSpan().SequenceEqual(dueValue), $"{when}: another record at offset {offset}");
            Assert.True(epoch == dueEpoch, $"{when}: epoch {epoch} at offset {offset} where {dueEpoch} is due");
        }

        Start = RequestedStart = start;
        Durable = (int)bounds.End.Value;
        CompleteTruncation(Durable);
    }
}
