using LogBroker.Cli;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>Every row of the error catalogue has an exit code that docs/reference/cli.md names, and the program uses it.</summary>
public sealed class ErrorExitTests
{
    private static readonly HashSet<ExitCode> Documented =
    [
        ExitCode.Unexpected, ExitCode.Usage, ExitCode.NotFound, ExitCode.Conflict, ExitCode.Auth, ExitCode.Unavailable, ExitCode.Timeout,
        ExitCode.Corruption,
    ];

    public static TheoryData<ErrorCode> Codes => [.. ErrorCatalogue.Entries.Select(entry => entry.Code)];

    [Theory]
    [MemberData(nameof(Codes))]
    public void Each_error_exits_with_the_code_from_the_error_catalogue(ErrorCode code)
    {
        ExitCode exit = ErrorText.ExitOf(new LogBrokerException(code, "said by the broker"));
        Assert.Equal(ErrorCatalogue.Get(code).Exit, exit);
        Assert.Contains(exit, Documented);
        string manual = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs/reference/cli.md"));
        Assert.Matches($@"\b{(int)exit} [a-z]", manual);
    }
}
