using System.Runtime.CompilerServices;

namespace LogBroker.TestTools;

/// <summary>Polls for conditions that raise no event, such as the state of another process.</summary>
public static class Wait
{
    private const int FirstStepMs = 1;
    private const int LongestStepMs = 32;

    private static readonly TimeSpan UsualDeadline = TimeSpan.FromSeconds(30);

    /// <summary>Sleeps for the duration of a fault or a pause, or to pace a load.</summary>
    public static Task ForAsync(TimeSpan time, CancellationToken cancellation = default) =>
        Task.Delay(time, cancellation); // because these have a duration; this is not synchronisation

    /// <summary>Polls until a condition holds.</summary>
    /// <param name="isSo">The condition.</param>
    /// <param name="deadline">How long it may take; 30 s when null.</param>
    /// <param name="what">Describes the condition after a timeout; null uses its source text.</param>
    /// <param name="source">Filled in by the compiler.</param>
    /// <exception cref="TimeoutException">It did not hold in time.</exception>
    public static async Task UntilAsync(
        Func<Task<bool>> isSo,
        TimeSpan? deadline = null,
        Func<string>? what = null,
        [CallerArgumentExpression(nameof(isSo))] string source = "")
    {
        TimeSpan patience = deadline ?? UsualDeadline;
        long startedAt = TimeProvider.System.GetTimestamp();
        for (int stepMs = FirstStepMs; !await isSo(); stepMs = Math.Min(2 * stepMs, LongestStepMs))
        {
            if (TimeProvider.System.GetElapsedTime(startedAt) > patience)
            {
                throw new TimeoutException($"after {patience.TotalSeconds:0} s still not: {what?.Invoke() ?? source}");
            }

            await ForAsync(TimeSpan.FromMilliseconds(stepMs));
        }
    }

    /// <inheritdoc cref="UntilAsync(Func{Task{bool}}, TimeSpan?, Func{string}?, string)"/>
    public static Task UntilAsync(
        Func<bool> isSo,
        TimeSpan? deadline = null,
        Func<string>? what = null,
        [CallerArgumentExpression(nameof(isSo))] string source = "") =>
        UntilAsync(() => Task.FromResult(isSo()), deadline, what, source);
}
