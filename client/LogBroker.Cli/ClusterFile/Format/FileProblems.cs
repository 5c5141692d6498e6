using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Collects what is wrong with a cluster file, so that one run reports all of it. Thread-safe.</summary>
/// <param name="file">The file's name in messages.</param>
internal sealed class FileProblems(string file)
{
    private const int ShownMax = 20;

    private readonly Lock _lock = new();
    private readonly List<(int? Line, string Message, ExitCode Exit)> _problems = [];

    public int Count => _problems.Count;

    /// <param name="line">The line, from 1; null if the problem has none.</param>
    /// <param name="message">The problem.</param>
    /// <param name="exit">The command's exit code, if this is the first problem in the file.</param>
    public void Add(int? line, string message, ExitCode exit = ExitCode.Usage)
    {
        lock (_lock)
        {
            _problems.Add((line, message, exit));
        }
    }

    /// <summary>Writes the problems in the order of their lines.</summary>
    public void Write(CommandContext context)
    {
        foreach ((int? line, string message, _) in _problems.Distinct().OrderBy(problem => problem.Line).Take(ShownMax))
        {
            string where = line is null ? file : $"{file}, line {line}";
            context.Error($"{where}: {OutputText.EscapeControlChars(message)}", hint: null);
        }
    }

    /// <exception cref="CliException">There are problems. They have been written.</exception>
    public void ThrowIfAny(CommandContext context)
    {
        if (Count == 0)
        {
            return;
        }

        Write(context);
        throw new CliException(
            _problems.MinBy(problem => problem.Line ?? 0).Exit,
            $"{HumanSize.Counted(_problems.Distinct().Count(), "problem")}; nothing was changed");
    }
}
