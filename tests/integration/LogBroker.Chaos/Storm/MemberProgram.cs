using System.Runtime.InteropServices;

namespace LogBroker.Chaos;

/// <summary>A consumer of a group in a process of its own. Ends by SIGTERM, or when its starter is gone.</summary>
internal static class MemberProgram
{
    /// <summary>Runs until it is told to end; the exit code.</summary>
    /// <param name="words">Those of <see cref="MemberOrder.Words"/>.</param>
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
            // The starter holds the other end, and is gone when this ends.
            Console.OpenStandardInput().ReadByte();
            stop.Cancel();
        });
        var order = MemberOrder.Parse(words);
        var voice = new MemberVoice();
        _ = Task.Run(() => voice.PulseAsync(TimeSpan.FromSeconds(order.SessionSeconds)));
        if (order.Kind is MemberKind.SdkAuto or MemberKind.SdkManual)
        {
            await StormMember.RunAsync(order, voice, stop.Token);
        }
        else
        {
            new KafkaMember(order, voice).Run(stop.Token);
        }

        voice.Say(new GroupEvent(GroupHistory.NowNs, 0, GroupEventKind.Ended));
        return 0;
    }
}
