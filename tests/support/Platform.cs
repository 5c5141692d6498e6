namespace LogBroker;

/// <summary>Skips a test on the operating systems that cannot run it. Compiled into every test project.</summary>
internal static class Platform
{
    /// <summary>Skips the test on Windows and macOS.</summary>
    /// <param name="reason">A clause such as "it reads /proc".</param>
    public static void RequireLinux(string reason) =>
        Assert.SkipUnless(OperatingSystem.IsLinux(), $"This test needs Linux because {reason}.");

    /// <summary>Skips the test on Windows.</summary>
    /// <param name="reason">A clause such as "it sends SIGTERM".</param>
    public static void RequireUnix(string reason) =>
        Assert.SkipWhen(OperatingSystem.IsWindows(), $"This test needs Linux or macOS because {reason}.");
}
