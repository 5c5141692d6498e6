namespace LogBroker.Features.Tests.Released;

/// <summary>
/// What was released, one entry a line, in <c>tests/golden/released</c>. Entries may come; none may go or change. To release what has been
/// added since, run these tests once with <c>LOGBROKER_RECORD_RELEASED=1</c>; a line goes only by hand.
/// </summary>
internal static class ReleasedList
{
    private static bool IsRecording => Environment.GetEnvironmentVariable("LOGBROKER_RECORD_RELEASED") == "1";

    /// <summary>Fails with the name of each entry of the list that is not there <paramref name="now"/>.</summary>
    public static void IsKept(string name, IEnumerable<string> now)
    {
        string[] entries = [.. now.Distinct().Order(StringComparer.Ordinal)];
        string path = Path.Combine(RepositoryRoot.Path, "tests", "golden", "released", name + ".txt");
        string[] released = IsRecording && !File.Exists(path) ? [] : File.ReadAllLines(path);
        string[] gone = [.. released.Except(entries)];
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
