using System.Runtime.InteropServices;
using LogBroker.Cli;
using LogBroker.Protocol;

CliHost host = CliHost.ForProcess();
if (args is ["version"] or ["--version"])
{
    try
    {
        VersionCommand.WriteLine(host);
    }
    catch (BrokenPipeException)
    {
        // The reader closed stdout.
    }
    catch (OutputFailedException e)
    {
        host.Stderr.WriteLine("logbroker: " + e.Message);
        return (int)ExitCode.Unexpected;
    }

    return 0;
}

// The first Ctrl-C, SIGTERM or SIGHUP stops the command gracefully; the second ends the process immediately. Signals within 300 ms count as
// one, because a wrapper such as timeout forwards a signal that the terminal has already sent to this process too.
using var interrupted = new CancellationTokenSource();
long firstAt = 0;
void Interrupt(PosixSignalContext signal)
{
    long now = Environment.TickCount64;
    bool isFirst = Interlocked.CompareExchange(ref firstAt, now, 0) == 0;
    signal.Cancel = isFirst || now - firstAt < 300;
    if (isFirst)
    {
        ThreadPool.QueueUserWorkItem(_ => interrupted.Cancel());
    }
}

using PosixSignalRegistration ctrlC = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
using PosixSignalRegistration terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
using PosixSignalRegistration hungUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Interrupt);
ExitCode exit = await CliApp.RunAsync(args, host, interrupted.Token);
return (int)exit;
