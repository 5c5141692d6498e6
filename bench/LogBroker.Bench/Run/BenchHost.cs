using System.CommandLine;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Warm;

namespace LogBroker.Bench.Run;

/// <summary>The commands' dependencies: the systems, the instruments, the result files and the output writers.</summary>
internal sealed record BenchHost
{
    public required TextWriter Out { get; init; }

    public required TextWriter Error { get; init; }

    public required IRunProgress Progress { get; init; }

    /// <summary>All systems in run order, including those that are not installed.</summary>
    public required Func<RunOptions, WarmBrokers, IReadOnlyList<IBenchedSystem>> Systems { get; init; }

    public required IInstruments Instruments { get; init; }

    public required Func<string, ResultFile> ReadResults { get; init; }

    public required Action<string, ResultFile> WriteResults { get; init; }

    /// <summary>Writes the HTML report to a file.</summary>
    public required Action<string, ResultFile> WriteReport { get; init; }

    /// <summary>Prints the tables at the end.</summary>
    public required Action<ResultFile> Summarize { get; init; }

    /// <summary>Commands of other parts: the report, the load program.</summary>
    public IReadOnlyList<Command> OtherCommands { get; init; } = [];
}
