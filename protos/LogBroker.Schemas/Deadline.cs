namespace LogBroker.Schemas;

/// <summary>Ends a comparison whose steps are few but slow, such as matches of regular expressions (G16).</summary>
internal sealed class Deadline(TimeProvider time)
{
    private const int SecondsMax = 30;

    private readonly long _start = time.GetTimestamp();

    /// <exception cref="SchemaMismatchException">The time is over.</exception>
    public void Check()
    {
        if (time.GetElapsedTime(_start).TotalSeconds > SecondsMax)
        {
            throw new SchemaMismatchException($"it takes more than {SecondsMax} seconds; simplify their patterns and constants");
        }
    }
}
