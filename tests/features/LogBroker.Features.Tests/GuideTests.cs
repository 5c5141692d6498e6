using System.Diagnostics;
using System.Text.RegularExpressions;

namespace LogBroker.Features.Tests;

/// <summary>Types the commands of a guide into a shell, and compares the output with what the page shows.</summary>
public sealed partial class GuideTests
{
    [HeavyTheory]
    [InlineData("docs/guides/search.md")]
    [InlineData("docs/guides/schema-registry.md")]
    public async Task The_commands_print_what_the_guide_shows(string guide)
    {
        Platform.RequireUnix("the guide's commands are for bash");
        await using LogBrokerTestServer server = await LogBrokerTestServer.StartAsync();
        DirectoryInfo work = Directory.CreateTempSubdirectory("logbroker-guide-");
        try
        {
            MatchCollection commands = Command().Matches(File.ReadAllText(Path.Combine(RepositoryRoot.Path, guide)));
            Assert.InRange(commands.Count, 9, 30);
            foreach (Match command in commands)
            {
                (string typed, string shown) = (command.Groups["typed"].Value, command.Groups["shown"].Value);
                (int exitCode, string output, string error) = await RunAsync(typed, server.Servers, work.FullName);
                bool isMistake = shown.StartsWith("logbroker: ", StringComparison.Ordinal);
                Assert.True(exitCode == (isMistake ? 2 : 0), $"{typed} ended with {exitCode}: {error}");
                if (shown.Length > 0)
                {
                    Assert.Equal(shown, isMistake ? error[..Math.Min(shown.Length, error.Length)] : output.ReplaceLineEndings("\n"));
                }
            }
        }
        finally
        {
            work.Delete(recursive: true);
        }
    }

    private static Task<ProgramResult> RunAsync(string command, string servers, string directory)
    {
        string output = Path.GetRelativePath(Path.Combine(AppContext.BaseDirectory, "../../.."), AppContext.BaseDirectory);
        string programs = Path.Combine(RepositoryRoot.Path, "client/LogBroker.Cli", output);
        var start = new ProcessStartInfo("bash", ["-c", command])
        {
            WorkingDirectory = directory,
            Environment =
            {
                ["PATH"] = programs + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH"),
                ["LOGBROKER_SERVERS"] = servers,
                ["LOGBROKER_PROFILES"] = Path.Combine(directory, "profiles.json"),
                ["LOGBROKER_TIMEOUT"] = "2m",
            },
        };
        return ProgramRun.CaptureAsync(start);
    }

    // A line with a prompt, perhaps with a here-document, and the lines up to the next prompt or the end of the block.
    [GeneratedRegex(@"^\$ (?<typed>.*<<'END'\n(?:.*\n)*?END\n|.*\n)(?<shown>(?:(?!\$ |```).*\n)*)", RegexOptions.Multiline)]
    private static partial Regex Command();
}
