using System.CommandLine;

namespace LogBroker.Cli;

/// <summary>The settings of <c>produce --follow</c>.</summary>
/// <param name="Topic">The target topic.</param>
/// <param name="Path">The path to follow. After a rotation it refers to a new file.</param>
internal sealed record FollowPlan(string Topic, string Path)
{
    /// <summary>The file of <see cref="FollowState"/>, or null.</summary>
    public string? StatePath { get; init; }

    /// <summary>True skips the file's current content, unless there is a saved state.</summary>
    public bool BeginsAtEnd { get; init; }

    /// <summary>Records to skip in the first file.</summary>
    public long RecordsToSkip { get; init; }

    /// <summary>False when the input is binary and no byte may be dropped.</summary>
    public bool IsText { get; init; }
}

/// <summary>The options of <c>produce --follow</c>.</summary>
internal sealed class FollowOptions
{
    private readonly Option<bool> _follow =
        Options.Switch("--follow", "-F", "Wait for new lines of FILE, also when it is truncated or rotated, until Ctrl-C.");

    private readonly Option<string?> _state =
        Options.Text("--state", null, "FILE", "With --follow: save progress to this file, and resume from it.");

    private readonly Option<string?> _from = Options.Choice(
        "--from", null, "WHERE", "With --follow: start (default), or end for new lines only. A saved state overrides it.", "start", "end");

    public Option[] All => [_follow, _state, _from];

    /// <summary>Builds the plan; null without <c>--follow</c>.</summary>
    /// <exception cref="CliException">The options contradict each other or the file.</exception>
    public FollowPlan? Plan(ParseResult given, string topic, string? path, long? skipped)
    {
        if (!given.GetValue(_follow))
        {
            Options.RejectIfGiven(given, All[1..], "needs --follow");
            return null;
        }

        if (path is null or "-" or "" || Directory.Exists(path))
        {
            throw CliException.Usage("--follow needs a FILE", "a pipe is read until it ends, without --follow");
        }

        if (GzipInput.HasGzipExtension(path))
        {
            throw CliException.Usage($"--follow: {path} is compressed, and cannot be followed", "leave out --follow to read it once");
        }

        if (skipped is not null)
        {
            Options.RejectIfGiven(given, All[1..], "and --skip exclude each other");
        }

        string? state = given.GetValue(_state);
        return state is not null && (state.Length == 0 || Path.GetFullPath(state) == Path.GetFullPath(path))
            ? throw CliException.Usage("--state needs a file of its own", $"for example --state {Path.GetFileName(path)}.state")
            : new FollowPlan(topic, path) { StatePath = state, BeginsAtEnd = given.GetValue(_from) == "end", RecordsToSkip = skipped ?? 0 };
    }
}
