namespace LogBroker.Client.Extensions;

/// <summary>A host that stops after a failure returns normally, and a supervisor does not restart a process that exits with 0.</summary>
internal static class ProcessExit
{
    /// <summary>Sets the exit code to 1, unless the application has set one.</summary>
    public static void SetFailed()
    {
        if (Environment.ExitCode == 0)
        {
            Environment.ExitCode = 1;
        }
    }
}
