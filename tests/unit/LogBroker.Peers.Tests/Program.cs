using Xunit.Runner.InProc.SystemConsole;

namespace LogBroker.Peers.Tests;

/// <summary>Runs the tests. When a test starts it with the argument <c>child</c>, it runs a node instead.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] args) =>
        args is ["child", ..] ? await ChildNode.RunAsync(args[1..]) : await ConsoleRunner.Run(args);
}
