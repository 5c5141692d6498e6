using System.Diagnostics;
using LogBroker.TestTools;

namespace LogBroker.Protocol.Tests;

/// <summary>Tests the software CRC by running the checksum tests in a process with hardware intrinsics turned off.</summary>
public sealed class Crc32CSoftwareTests
{
    [Fact]
    public async Task The_checksum_tests_pass_without_hardware_instructions()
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
