using System.Runtime.InteropServices;

namespace LogBroker.Chaos;

/// <summary>A consumer of a group in a process of its own. Exits on SIGTERM or when its parent exits.</summary>
internal static class MemberProgram
{
    /// <summary>Runs until stopped and returns the exit code.</summary>
    /// <param name="words">Those of <see cref="MemberArguments.Words"/>.</param>
    public static async Task<int> RunAsync(string[] words)
    {
        using var stop = new CancellationTokenSource();
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
        {
            signal.Cancel = true;
            stop.Cancel();
        });
        _ = Task.Run(() =>
        {
            // The parent holds the other end of stdin, so end of input means that it has exited.
            Console.OpenStandardInput().ReadByte();
            stop.Cancel();
        });
        var order = MemberArguments.Parse(words);
        var reporter = new MemberReporter();
        _ = Task.Run(() => reporter.PulseAsync(TimeSpan.FromSeconds(order.SessionSeconds)));
        if (order.Kind is MemberKind.SdkAuto or MemberKind.SdkManual)
        {
            await StormMember.RunAsync(order, reporter, stop.Token);
        }
        else
        {
            new KafkaMember(order, reporter).Run(stop.Token);
        }

        reporter.Report(new GroupEvent(GroupHistory.NowNs, 0, GroupEventKind.Ended));
        return 0;
    }
}
