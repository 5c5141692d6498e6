using LogBroker.Client;
using LogBroker.Mirror.Source;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Running;

/// <summary>A repeated task of a running mirror. It outlives failures, and reports each note once for as long as it applies.</summary>
internal sealed class SyncJob(MirrorClusters clusters, string subject, Func<CancellationToken, Task<IEnumerable<MirrorNote>>> work)
{
    private MirrorNote[] _notes = [];
    private MirrorNote? _failure;

    public IEnumerable<MirrorNote> Errors => _notes.Append(_failure).OfType<MirrorNote>().Where(n => n.IsError);

    /// <summary>Runs once after each pause of some sync intervals, until cancelled.</summary>
    public async Task RepeatAsync(int intervals, CancellationToken ct)
    {
        while (true)
        {
            await Task.Delay(clusters.Options.SyncInterval * intervals, clusters.Time, ct);
            await TryAsync(ct);
        }
    }

    /// <summary>Runs until it succeeds, or fails for a reason that will not pass.</summary>
    public async Task CompleteAsync(CancellationToken ct)
    {
        while (await TryAsync(ct) is SourceException { IsRetriable: true } or LogBrokerException { IsRetriable: true }
            or LogBrokerException { Reason: ErrorCode.OutcomeUnknown or ErrorCode.TopicAlreadyExists })
        {
            await Task.Delay(clusters.Options.SyncInterval / 2, clusters.Time, ct);
        }
    }

    private async Task<Exception?> TryAsync(CancellationToken ct)
    {
        try
        {
            MirrorNote[] notes = [.. await work(ct)];
            if (_failure is not null)
            {
                clusters.Options.Notify($"{subject} works again");
            }

            foreach (MirrorNote note in notes.Except(_notes))
            {
                clusters.Options.Notify(note.ToString());
            }

            _notes = notes;
            _failure = null;
            return null;
        }
        catch (Exception e) when (MirrorClusters.Describe(e) is { } cause)
        {
            ct.ThrowIfCancellationRequested();
            if (_failure is null)
            {
                clusters.Options.Notify($"warning: {subject} failed: {cause}");
            }

            _failure = new MirrorNote(subject, cause, IsError: true);
            return e;
        }
    }
}
