using System.CommandLine;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Reads a password from stdin, a file or the terminal. Never from an argument, which other users can see.</summary>
internal sealed class PasswordSource
{
    private const string Hint = "give it with --password-stdin or --password-file FILE";

    public Option<bool> Stdin { get; } = Options.Switch("--password-stdin", null, "Read the password from stdin instead of prompting.");

    public Option<string?> File { get; } = Options.Text("--password-file", null, "FILE", "Read the password from this file.");

    /// <summary>Reads the password. On a terminal, a new password is typed twice.</summary>
    public async Task<string> ReadAsync(CommandContext context, string user, bool isNew, CancellationToken ct)
    {
        bool isStdin = context.Arguments.GetValue(Stdin);
        string? file = ConnectionResolver.PathOf(context, File);
        if (isStdin && file is not null)
        {
            throw CliException.Usage("--password-stdin and --password-file are both given; keep one");
        }

        if (file is not null || (isStdin && context.Host.PromptHidden is null))
        {
            return await Task.Run(() => ConnectionResolver.OrUsageError(Read), ct).WaitAsync(ct);
        }

        string password = PasswordPrompt.Read(context.Host, $"{(isNew ? "new " : "")}password of {user}", Hint);
        return !isNew || password == PasswordPrompt.Read(context.Host, "repeat the password", Hint)
            ? password
            : throw CliException.Usage("the two passwords differ; nothing was changed", "run the command again");

        string Read() =>
            file is null ? SecretText.Read(context.Host.Stdin, "the password on stdin") : SecretText.ReadFile(file, "password");
    }
}
