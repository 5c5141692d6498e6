using System.Diagnostics;
using System.Text.RegularExpressions;
using LogBroker.TestTools;

namespace LogBroker.Lint.Tests;

/// <summary>
/// The systemd unit's filter must allow every system call that our code makes itself. It once blocked one, and the code mistook the error
/// for the call's result.
/// </summary>
public sealed partial class SystemCallTests
{
    private const string Unit = "packaging/systemd/logbrokerd.service";

    /// <summary>Functions of libc whose system call has another name.</summary>
    private static readonly Dictionary<string, string> CallOf = new(StringComparer.Ordinal)
    {
        ["open"] = "openat",
        ["pread"] = "pread64",
        ["pwrite"] = "pwrite64",
        ["send"] = "sendto",
        ["posix_fadvise"] = "fadvise64",
        ["getrlimit"] = "prlimit64",
        ["_exit"] = "exit_group",
    };

    [Fact]
    public void The_unit_allows_every_system_call_of_the_broker()
    {
        if (!File.Exists("/usr/bin/systemd-analyze"))
        {
            Assert.Skip("systemd-analyze is not installed");
        }

        Dictionary<string, string[]> sets = Sets();
        HashSet<string> allowed = [];
        foreach (string line in Repository.ReadLines(Unit).Where(l => l.StartsWith("SystemCallFilter=", StringComparison.Ordinal)))
        {
            Allow(line.Split('=')[1].Split(' ', StringSplitOptions.RemoveEmptyEntries), sets, allowed);
        }

        string[] called = [.. Repository.SourceFiles
            .Where(f => f.StartsWith("broker/", StringComparison.Ordinal) || f.StartsWith("protos/", StringComparison.Ordinal))
            .SelectMany(f => LibcFunction().Matches(Repository.Read(f)))
            .Select(m => m.Groups[1].Value)
            .Distinct(StringComparer.Ordinal)];
        Assert.Contains("fdatasync", called);
        Assert.Contains("fsync", allowed);
        Findings.None([.. called.Where(c => !allowed.Contains(CallOf.GetValueOrDefault(c, c))).Select(c => $"{Unit} refuses {c}")]);
    }

    private static void Allow(IEnumerable<string> names, Dictionary<string, string[]> sets, HashSet<string> allowed)
    {
        foreach (string name in names)
        {
            if (allowed.Add(name) && sets.TryGetValue(name, out string[]? members))
            {
                Allow(members, sets, allowed);
            }
        }
    }

    /// <summary>Parses systemd's system call sets: a line with the name, then the indented members and a comment.</summary>
    private static Dictionary<string, string[]> Sets()
    {
        ProgramResult listing = ProgramRun.Capture(new ProcessStartInfo("/usr/bin/systemd-analyze", ["syscall-filter", "--no-pager"]));
        Assert.Equal(0, listing.ExitCode);
        var sets = new Dictionary<string, string[]>(StringComparer.Ordinal);
        foreach (string block in listing.Output.Split("\n@", StringSplitOptions.RemoveEmptyEntries))
        {
            string[] lines = [.. block.Split('\n').Select(l => l.Trim()).Where(l => l.Length > 0 && l[0] != '#')];
            sets["@" + lines[0].TrimStart('@')] = lines[1..];
        }

        return sets;
    }

    [GeneratedRegex("""LibraryImport\((?:LibC|"libc"), EntryPoint = "(\w+)"(?:, SetLastError|, StringMarshalling|\))""")]
    private static partial Regex LibcFunction();
}
