using System.Collections;
using System.Net.Sockets;
using System.Text;
using Grpc.HealthCheck;
using LogBroker.Hosting;
using LogBroker.Server;
using LogBroker.Server.Configuration;
using LogBroker.Server.Process;
using LogBroker.Server.Stopping;

namespace LogBroker.Features.Tests.Daemon;

/// <summary>Startup notifications to systemd, and the settings that the unit passes to the broker.</summary>
/// <remarks>Runs alone: the brokers of other tests would notify the same socket.</remarks>
[CollectionDefinition(nameof(SystemdTests), DisableParallelization = true)]
[Collection(nameof(SystemdTests))]
public sealed class SystemdTests
{
    private const string DataDirectory = "Storage:DataDirectory";

    /// <summary>Regression: opening one large partition exceeded the unit's timeout, and systemd was not notified meanwhile.</summary>
    [Fact]
    public async Task A_slow_startup_extends_the_systemd_timeout_until_the_broker_is_ready()
    {
        Platform.RequireLinux("it uses a Unix datagram socket");
        string path = Path.Combine(Directory.CreateTempSubdirectory("logbroker-notify-").FullName, "socket");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        Environment.SetEnvironmentVariable(SystemdNotify.SocketVariable, path);
        try
        {
            var health = new NodeHealth(new HealthServiceImpl());
            using var progress = new StartProgress(health, TimeSpan.FromMilliseconds(5));
            Assert.Equal("EXTEND_TIMEOUT_USEC=60000000\nSTATUS=starting", await ReceiveAsync(socket));
            progress.Report(new RecoveryProgress(1, 4, 0) { PartsRead = 0.75 });
            const string Extension = "EXTEND_TIMEOUT_USEC=60000000\nSTATUS=recovering, 43 %";
            for (int extensions = 0; extensions < 3;)
            {
                extensions += (await ReceiveAsync(socket)).StartsWith(Extension, StringComparison.Ordinal) ? 1 : 0;
            }

            Assert.Contains("43%", health.Startup().Text, StringComparison.Ordinal);

            // The socket holds few datagrams, so it is read while the last one is sent.
            Task ready = Task.Run(() => progress.Ready("serving"), ServerTests.Cancellation);
            string last;
            do
            {
                last = await ReceiveAsync(socket);
            }
            while (last.StartsWith(Extension, StringComparison.Ordinal));

            await ready;
            Assert.Equal(("READY=1\nSTATUS=serving", 0), (last, socket.Available));
        }
        finally
        {
            Environment.SetEnvironmentVariable(SystemdNotify.SocketVariable, null);
            Directory.Delete(Path.GetDirectoryName(path)!, recursive: true);
        }
    }

    [Theory]
    [InlineData("LOGBROKER__Storage__DataDirectory")]
    [InlineData("LOGBROKER__STORAGE__DATADIRECTORY")]
    [InlineData("logbroker__storage__datadirectory")]
    [InlineData("LOGBROKER__storage__dataDirectory")]
    public void The_environment_file_wins_over_the_unit(string variable)
    {
        string[] unit = File.ReadAllLines(Path.Combine(RepositoryRoot.Path, "packaging/systemd/logbrokerd.service"));
        Assert.Contains("ExecStart=/opt/logbroker/logbrokerd", unit);
        Dictionary<string, string> environment = unit.Where(line => line.StartsWith("Environment=", StringComparison.Ordinal))
            .Select(line => line.Split('=', 3))
            .ToDictionary(parts => parts[1], parts => parts[2]);
        Assert.Equal("%S/logbroker", Load(environment)[ConfigTable.DataDirectory].Text);
        environment[variable] = "/srv/log";
        Assert.Equal("/srv/log", Load(environment)[ConfigTable.DataDirectory].Text);
    }

    [Fact]
    public void An_overridden_value_is_reported_with_its_source()
    {
        var environment = new Dictionary<string, string>
        {
            ["LOGBROKER__Storage__DataDirectory"] = "/srv/log",
            ["LOGBROKER__Node__Rack"] = "a",
        };
        EffectiveConfig config = Load(environment, (DataDirectory, "/var/lib/logbroker"), ("Node:Rack", "a"));
        ConfigValue overridden = Assert.Single(config.Overridden);
        Assert.Equal("/srv/log", overridden.Text);
        Assert.Equal("environment variable LOGBROKER__Storage__DataDirectory", overridden.Source);
        Assert.Equal("/var/lib/logbroker", config[overridden.Key].Text);
    }

    private static EffectiveConfig Load(Dictionary<string, string> environment, params (string Key, string Value)[] flags)
    {
        IEnumerable<RawConfigValue> written = flags.Select(f => new RawConfigValue(f.Key, f.Value, ConfigOrigin.Flag, "flag " + f.Key));
        EffectiveConfig? config = ConfigLoader.Load(null, new Hashtable(environment), written, out IReadOnlyList<ConfigError> faults);
        Assert.Empty(faults);
        return config!;
    }

    private static async Task<string> ReceiveAsync(Socket socket)
    {
        byte[] buffer = new byte[4096];
        int bytes = await socket.ReceiveAsync(buffer, ServerTests.Cancellation).AsTask().WaitAsync(TimeSpan.FromSeconds(30));
        return Encoding.UTF8.GetString(buffer, 0, bytes);
    }
}
