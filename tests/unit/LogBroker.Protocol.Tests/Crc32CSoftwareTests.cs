using System.Diagnostics;
using LogBroker.TestTools;

namespace LogBroker.Protocol.Tests;

/// <summary>The checksum on a processor without CRC instructions: the same tests in a process that may not use them.</summary>
public sealed class Crc32CSoftwareTests
{
    [Fact]
    public async Task The_table_gives_what_the_instructions_give()
    {
        var start = new ProcessStartInfo(
            Environment.ProcessPath!, [typeof(Crc32CTests).Assembly.Location, "-class", typeof(Crc32CTests).FullName!, "-noLogo"])
        {
            Environment = { ["DOTNET_EnableHWIntrinsic"] = "0" },
        };
        if (!Path.GetFileNameWithoutExtension(start.FileName).Equals("dotnet", StringComparison.OrdinalIgnoreCase))
        {
            start.ArgumentList.RemoveAt(0);
        }

        var (exitCode, output, error) = await ProgramRun.CaptureAsync(start);
        Assert.True(exitCode == 0, output + error);
        Assert.Contains("Total: 12, Errors: 0, Failed: 0", output, StringComparison.Ordinal);
    }
}
