namespace LogBroker.Features.Tests.Released;

/// <summary>
/// Checks the lists of released names in <c>tests/golden/released</c>, one entry per line. Entries may be added, but not removed or
/// changed. To record new entries at a release, run these tests once with <c>LOGBROKER_RECORD_RELEASED=1</c>.
/// </summary>
internal static class ReleasedList
{
    private static bool IsRecording => Environment.GetEnvironmentVariable("LOGBROKER_RECORD_RELEASED") == "1";

    /// <summary>
    /// Fails with each released entry that is in neither <paramref name="current"/> nor <paramref name="implied"/>. Implied entries follow
    /// from the current ones, so they are not recorded.
    /// </summary>
    public static void IsKept(string name, IEnumerable<string> current, IEnumerable<string>? implied = null)
    {
        string[] entries = [.. current.Distinct().Order(StringComparer.Ordinal)];
        string path = Path.Combine(RepositoryRoot.Path, "tests", "golden", "released", name + ".txt");
        string[] released = IsRecording && !File.Exists(path) ? [] : File.ReadAllLines(path);
        string[] gone = [.. released.Except(entries).Except(implied ?? [])];
        Assert.True(
            gone.Length == 0,
            $"{name}: what was released is gone or was changed; keep the old beside the new:\n" + string.Join('\n', gone));
        Assert.NotEmpty(entries);
        if (IsRecording)
        {
            File.WriteAllLines(path, entries);
        }
    }
}
