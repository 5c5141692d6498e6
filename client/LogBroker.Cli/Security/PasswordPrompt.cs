using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Prompts for a password without echoing it.</summary>
internal static class PasswordPrompt
{
    /// <exception cref="CliException">There is no terminal, or the user cancelled.</exception>
    public static string Read(CliHost host, string prompt, string hint) => host.PromptHidden is { } read
        ? read(prompt + ": ") ?? throw new CliException(ExitCode.Interrupted, "no password was given")
        : throw CliException.Usage($"the {prompt} is needed, and there is no terminal for a prompt", hint);

    /// <summary>Reads a line from the terminal of the process; null after Ctrl-C or Ctrl-D.</summary>
    public static string? FromTerminal(string prompt)
    {
        var typed = new StringBuilder();
        Console.TreatControlCAsInput = true;
        try
        {
            Console.Error.Write(prompt);
            while (true)
            {
                switch (Console.ReadKey(intercept: true).KeyChar)
                {
                    case '\r' or '\n':
                        return typed.ToString();
                    case '\u0003' or '\u0004':
                        return null;
                    case '\b' or '\u007f' when typed.Length > 0:
                        typed.Length -= typed.Length > 1 && char.IsLowSurrogate(typed[^1]) ? 2 : 1;
                        break;
                    case '\u0015':
                        typed.Clear();
                        break;
                    case var key when !char.IsControl(key):
                        typed.Append(key);
                        break;
                }
            }
        }
        finally
        {
            Console.TreatControlCAsInput = false;
            Console.Error.WriteLine();
        }
    }
}
