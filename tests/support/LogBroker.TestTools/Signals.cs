using System.Runtime.InteropServices;

namespace LogBroker.TestTools;

/// <summary>Signals to processes that the caller started.</summary>
public static partial class Signals
{
    public const int HangUp = 1;
    public const int Interrupt = 2;
    public const int Kill = 9;
    public const int Terminate = 15;
    public const int Continue = 18;
    public const int Stop = 19;

    /// <summary>Sends a signal to a process; false when there is none.</summary>
    public static bool Send(int processId, int signal)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(processId, 2);
        return SendSignal(processId, signal) == 0;
    }

    /// <summary>Sends a signal to every process of a group; false when there is none.</summary>
    public static bool SendToGroup(int groupId, int signal)
    {
        // kill(-1) would mean every process of the user.
        ArgumentOutOfRangeException.ThrowIfLessThan(groupId, 2);
        return SendSignal(-groupId, signal) == 0;
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int SendSignal(int processId, int signal);
}
