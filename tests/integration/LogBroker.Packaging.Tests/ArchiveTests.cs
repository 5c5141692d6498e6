using System.Net.Sockets;
using System.Text;

namespace LogBroker.Packaging.Tests;

/// <summary>Tests the unpacked archive and its integration with systemd.</summary>
[Collection(PackagesDefinition.Name)]
public sealed class ArchiveTests(PackagesFixture packages)
{
    private string Logbrokerd => Path.Combine(packages.Unpacked, "logbrokerd");

    [HeavyFact]
    public async Task The_archive_produces_and_consumes_without_dotnet()
    {
        await MainJob.DoAsync(packages.Unpacked, packages.NewDirectory(), ("PATH", "/nowhere"), ("DOTNET_ROOT", "/nowhere"));
        Assert.Single(Directory.GetFiles(packages.Unpacked, "libcoreclr.so", SearchOption.AllDirectories));
    }

    [HeavyTheory]
    [InlineData("LICENSE", "Apache License")]
    [InlineData("NOTICES.txt", "RocksDB")]
    [InlineData("NOTICES.txt", "RocksDbSharp")]
    [InlineData("NOTICES.txt", "protobuf-net")]
    [InlineData("NOTICES.txt", "AWS SDK")]
    [InlineData("README.txt", "./logbrokerd")]
    [InlineData("systemd/logbroker.sysusers.conf", "u logbroker")]
    [InlineData("systemd/logbroker.tmpfiles.conf", "d /etc/logbroker")]
    [InlineData("systemd/logbrokerd.env", "LOGBROKER__Cluster__Peers")]
    [InlineData("monitoring/alerts.yml", "LogBrokerNodeDown")]
    [InlineData("share/man/man1/logbroker.1", ".TH ")]
    [InlineData("share/bash-completion/completions/logbroker", "complete ")]
    [InlineData("share/zsh/vendor-completions/_logbroker", "#compdef logbroker")]
    [InlineData("share/fish/vendor_completions.d/logbroker.fish", "complete ")]
    [InlineData("share/powershell/logbroker.ps1", "Register-ArgumentCompleter")]
    public void The_archive_contains_the_file(string file, string text) =>
        Assert.Contains(text, File.ReadAllText(Path.Combine(packages.Unpacked, file)), StringComparison.Ordinal);

    [HeavyFact]
    public async Task The_probe_succeeds_only_while_the_broker_is_ready()
    {
        await using var broker = await RunningBroker.StartAsync(packages.Unpacked, packages.NewDirectory());
        // Container engines pass their proxy variables to every container.
        Task<Command> ProbeAsync() => Command.RunAsync(
            Logbrokerd, ["probe", "--http", broker.Ready.Http], packages.Root, Command.Deadline, ("http_proxy", "http://" + broker.Server));
        await Wait.UntilAsync(async () => await ProbeAsync() is { ExitCode: 0, Output: "ready\n" }, Command.Deadline);
        await broker.StopAsync();
        Command stopped = await ProbeAsync();
        Assert.Equal(1, stopped.ExitCode);
        Assert.Contains($"no response from http://{broker.Ready.Http}/healthz/ready", stopped.Error, StringComparison.Ordinal);
    }

    [HeavyFact]
    public async Task The_broker_notifies_systemd_when_it_is_ready_and_when_it_stops()
    {
        var path = Path.Combine(packages.Root, "notify");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        await using var broker = await RunningBroker.StartAsync(packages.Unpacked, packages.NewDirectory(), ("NOTIFY_SOCKET", path));
        await ReceiveAsync(socket, "READY=1");
        await broker.StopAsync();
        await ReceiveAsync(socket, "STOPPING=1");
    }

    [HeavyFact]
    public void The_archive_has_only_its_platforms_RocksDB()
    {
        string library = Assert.Single(Libraries());
        Assert.Equal("librocksdb.so", Path.GetFileName(library));
    }

    [HeavyFact]
    public void Its_RocksDbSharp_is_trimmed() =>
        Assert.DoesNotContain("rocksdb_backup", File.ReadAllText(packages.Unpacked + "/lib/RocksDbSharp.dll"), StringComparison.Ordinal);

    [HeavyFact]
    public async Task Without_librocksdb_the_broker_exits_with_a_one_line_error()
    {
        string library = Assert.Single(Libraries());
        File.Move(library, library + ".away");
        try
        {
            Command ran = await Command.RunAsync(Logbrokerd, RunningBroker.FreePorts, packages.NewDirectory(), Command.Deadline);
            Assert.Equal(78, ran.ExitCode);
            Assert.Empty(ran.Output);
            string line = Assert.Single(ran.Error.Split('\n'), line => line.StartsWith("logbrokerd: ", StringComparison.Ordinal));
            Assert.Contains("librocksdb.so", line, StringComparison.Ordinal);
            Assert.DoesNotContain("   at ", ran.Error, StringComparison.Ordinal);
        }
        finally
        {
            File.Move(library + ".away", library);
        }
    }

    [HeavyTheory]
    [InlineData("logbrokerd.service", "Type=notify")]
    [InlineData("logbroker-mirror.service", "Type=exec")]
    public async Task The_unit_is_accepted_by_systemd(string name, string type)
    {
        if (!File.Exists("/usr/bin/systemd-analyze"))
        {
            Assert.Skip("no systemd-analyze on this machine");
        }

        var unit = await File.ReadAllTextAsync(Path.Combine(packages.Unpacked, "systemd", name));
        Assert.Contains(type, unit, StringComparison.Ordinal);
        var here = Path.Combine(packages.Root, name);
        await File.WriteAllTextAsync(here, unit.Replace("/opt/logbroker", packages.Unpacked, StringComparison.Ordinal));
        var verified = await Command.RunAsync("systemd-analyze", ["verify", here], packages.Root, TimeSpan.FromMinutes(1));
        Assert.Equal("", verified.MustSucceed().Error);
    }

    private string[] Libraries() => Directory.GetFiles(packages.Unpacked, "*rocksdb*", SearchOption.AllDirectories);

    private static async Task ReceiveAsync(Socket socket, string state)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var buffer = new byte[4096];
        while (true)
        {
            var bytes = await socket.ReceiveAsync(buffer, deadline.Token);
            if (Encoding.UTF8.GetString(buffer, 0, bytes).Split('\n').Contains(state))
            {
                return;
            }
        }
    }
}
