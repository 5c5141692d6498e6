using System.Text;
using LogBroker.Cli;

namespace LogBroker.Client.Tests;

/// <summary>A home directory and an environment that belong to one test.</summary>
internal sealed class UserHome : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("logbroker-home-").FullName;

    public Dictionary<string, string> Variables { get; } = new() { ["LOGBROKER_TIMEOUT"] = "2m" };

    public string this[string name] => Path.Combine(_root, name);

    public string? Variable(string name) => name == "HOME" ? _root : Variables.GetValueOrDefault(name);

    /// <summary>Runs a command line whose words have single spaces between them; ~ is the home.</summary>
    public async Task<CliCall> RunAsync(string line, string input = "", Func<string, string?>? promptHidden = null)
    {
        var stdout = new MemoryStream();
        var stderr = new StringWriter { NewLine = "\n" };
        var host = new CliHost
        {
            Stdout = stdout,
            Stderr = TextWriter.Synchronized(stderr),
            Stdin = new MemoryStream(Encoding.UTF8.GetBytes(input)),
            PromptHidden = promptHidden,
            Environment = Variable,
            NodeTimeout = Clients.ConnectTimeMax,
        };
        int exit = (int)await CliApp.RunAsync([.. line.Split(' ').Select(word => word.Replace("~", _root))], host, default);
        return new CliCall(exit, Encoding.UTF8.GetString(stdout.ToArray()), stderr.ToString());
    }

    public bool IsPrivate(string name) =>
        OperatingSystem.IsWindows() || File.GetUnixFileMode(this[name]) == (UnixFileMode.UserRead | UnixFileMode.UserWrite);

    public void Dispose() => Directory.Delete(_root, recursive: true);
}
