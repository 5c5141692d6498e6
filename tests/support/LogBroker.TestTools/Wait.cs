using System.Runtime.CompilerServices;

namespace LogBroker.TestTools;

/// <summary>Waits for what nobody announces, such as a state of another process.</summary>
public static class Wait
{
    private const int FirstStepMs = 1;
    private const int LongestStepMs = 32;

    private static readonly TimeSpan UsualDeadline = TimeSpan.FromSeconds(30);

    /// <summary>Lets a fault, a pause or the pace of a load last.</summary>
    public static Task ForAsync(TimeSpan time, CancellationToken cancellation = default) =>
        Task.Delay(time, cancellation); // because these have a length: it is no synchronisation

    /// <summary>Looks again and again until a condition holds.</summary>
    /// <param name="isSo">The condition.</param>
    /// <param name="deadline">How long it may take; 30 s when null.</param>
    /// <param name="what">The condition in words, asked for when it did not hold in time; its source text when null.</param>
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
