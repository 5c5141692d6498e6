using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace LogBroker.Rpc.Tests;

/// <summary>Finds and runs third-party gRPC programs. A test is skipped if its program is missing.</summary>
internal static class Peers
{
    /// <summary>Returns the path of a program, or skips the test.</summary>
    public static string Require(string program)
    {
        var path = Path.Combine(RepositoryRoot.Peers ?? "", "bin", program);
        if (!File.Exists(path))
        {
            Assert.Skip($"{program} is not there: set LOGBROKER_PEERS to a directory that has it as bin/{program}.");
        }

        return path;
    }

    /// <summary>Runs a program to its end.</summary>
    public static async Task<(int ExitCode, string Output)> RunAsync(string program, params string[] arguments)
    {
        ProgramResult result = await ProgramRun.CaptureAsync(new ProcessStartInfo(program, arguments), TimeSpan.FromSeconds(30));
        return (result.ExitCode, result.Output + result.Error);
    }

    public static ProgramRun Start(string program, params string[] arguments) => ProgramRun.Start(program, arguments);

    /// <summary>Waits until the port accepts connections.</summary>
    public static async Task WaitForPortAsync(int port)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        while (true)
        {
            using var client = new TcpClient();
            try
            {
                await client.ConnectAsync(IPAddress.Loopback, port, deadline.Token);
                return;
            }
            catch (SocketException) when (!deadline.IsCancellationRequested)
            {
                await Task.Yield();
            }
        }
    }
}
