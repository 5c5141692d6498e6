namespace LogBroker.Chaos;

/// <summary>Checks the promises of a queue against what its workers saw, and against its dead letters. Pure.</summary>
internal static class JobChecker
{
    public const int AttemptsMax = 4;

    /// <summary>Returns one sentence for each violation.</summary>
    public static IEnumerable<string> Check(
        IReadOnlyList<Job> jobs, IEnumerable<JobEvent> history, IEnumerable<(JobId Job, int Attempts)> deadLetters)
    {
        ILookup<JobId, JobEvent> all = history.OrderBy(e => e.TimeNs).ToLookup(e => e.Job);

        // Java's consumer does not know when a lock ends, so it may start a record that has since gone to another worker.
        ILookup<JobId, JobEvent> events = all.SelectMany(same => same.Where(e => e is not { IsJava: true, Step: JobStep.Started }
            || !same.Any(other => other.TimeNs < e.TimeNs && other.Attempt > e.Attempt))).ToLookup(e => e.Job);
        ILookup<JobId, int> letters = deadLetters.ToLookup(l => l.Job, l => l.Attempts);
        return
        [
            .. jobs.Select(job => FaultOf(job, [.. events[job.Id]], [.. letters[job.Id]]) is { } fault ? $"{job.Id} {fault}" : null)
                .OfType<string>(),
            .. jobs.Where(job => job.Key is not null).GroupBy(job => job.Key)
                .SelectMany(key => CheckOrder(key.SelectMany(job => events[job.Id]))),
            .. events.Select(e => e.Key).Union(letters.Select(l => l.Key)).Except(jobs.Select(j => j.Id))
                .Select(id => $"{id} is not in the topic"),
        ];
    }

    private static string? FaultOf(Job job, JobEvent[] events, int[] letters)
    {
        JobEvent[] sinceAccept = [.. events.SkipWhile(e => e.Step != JobStep.Acknowledged)];
        int[] attempts = [.. events.Where(e => e.Step == JobStep.Started).Select(e => e.Attempt)];
        return letters.Length > 1 ? $"has {letters.Length} dead letters"
            : letters.Length == 0 && !events.Any(e => e.Step == JobStep.Succeeded) ? "was neither done nor dead-lettered"
            : sinceAccept.Any(e => e.Step == JobStep.Started) ? "came again after its accept was acknowledged"
            : sinceAccept.Length > 0 && letters.Length > 0 ? "was accepted and dead-lettered"
            : letters is [not AttemptsMax] && job.Kind != JobKind.Invalid ? $"was dead-lettered after {letters[0]} attempts"
            : !attempts.SequenceEqual(attempts.Order()) || attempts.Any(a => a > AttemptsMax) ? $"had attempts {string.Join(' ', attempts)}"
            : null;
    }

    private static IEnumerable<string> CheckOrder(IEnumerable<JobEvent> ofKey)
    {
        JobId[] steps = [.. ofKey.Where(e => e.Step == JobStep.Started).OrderBy(e => e.TimeNs).Select(e => e.Job)];
        return steps.Zip(steps.Skip(1)).Where(pair => pair.Second.Offset < pair.First.Offset)
            .Select(pair => $"{pair.Second} was started after {pair.First}, which has the same key");
    }
}
