using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>The transactions of a partition, from its committed log as it was written. Not thread-safe.</summary>
internal sealed class SimTransactions
{
    private readonly Dictionary<ProducerId, List<SimLogEntry>> _open = [];
    private readonly Dictionary<Offset, bool> _commits = [];

    /// <summary>The first offset of the oldest transaction without a marker, or null.</summary>
    public Offset? FirstOpen => _open.Count == 0 ? null : _open.Values.Min(batches => batches[0].BaseOffset);

    /// <summary>
    /// True for a plain or committed batch, false for an aborted one or an abort marker, null while its transaction is open.
    /// </summary>
    public bool? Commits(SimLogEntry batch) =>
        !batch.Producer.IsTransactional ? true : _commits.TryGetValue(batch.BaseOffset, out bool commits) ? commits : null;

    /// <summary>Adds the next batch. Returns those whose records count from now on.</summary>
    public IReadOnlyList<SimLogEntry> Add(SimLogEntry batch)
    {
        if (!batch.Producer.IsTransactional)
        {
            return [batch];
        }

        _open.TryAdd(batch.Producer, []);
        _open[batch.Producer].Add(batch);
        if (batch.Commits is not { } commits)
        {
            return [];
        }

        _open.Remove(batch.Producer, out List<SimLogEntry>? ended);
        ended!.ForEach(entry => _commits[entry.BaseOffset] = commits);
        return commits ? ended[..^1] : [];
    }
}
