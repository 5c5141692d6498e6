using System.Text.RegularExpressions;
using LogBroker.Cli;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Configuration;
using LogBroker.Server.Settings;
using LogBroker.Testing;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The settings that must be the same on every node: a new node gets them, and health names a difference.</summary>
public sealed partial class SharedSettingTests : IDisposable
{
    private const string First = "--node-id 1 --cluster 1@127.0.0.1:17071";

    private readonly TestDirectory _directory = new();
    private readonly string _certificates;

    public SharedSettingTests()
    {
        var authority = new TestAuthority("authority");
        _certificates = authority.Write(_directory.File("tls"), authority.Issue("node", ["127.0.0.1"]));
    }

    [Fact]
    public void Every_setting_that_the_manual_requires_to_be_equal_is_compared()
    {
        // The members come from the metadata after bootstrap, and the handshake compares the secret.
        string[] checkedElsewhere = ["Cluster:Peers", "Cluster:PeerSecretFile"];
        IEnumerable<string> documented = OptionsOf(First).Config.Values.Select(value => value.Key)
            .Where(key => SameEverywhere().IsMatch(key.Documentation)).Select(key => key.Name);
        Assert.Contains("Archive:Url", documented);
        Assert.Empty(documented.Except(checkedElsewhere).Except(SharedSettings.Names));
    }

    [Theory]
    [InlineData("Archive:Url", "", "--archive s3://logs/a --archive:region r")]
    [InlineData("Archive:Backups", "--archive s3://logs/a --archive:region r", "--archive:backups false")]
    [InlineData("Cluster:MetadataVoters", "", "--cluster:metadatavoters 3")]
    [InlineData("Cluster:AutoBalance", "", "--cluster:autobalance true")]
    [InlineData("Auth:SuperUsers", "", "--super-user ada")]
    [InlineData("Auth:PrincipalMappingRules", "", "--auth:principalmappingrules DEFAULT")]
    [InlineData("Console:SampleInterval", "", "--console:sampleinterval 1s")]
    [InlineData("Listeners:Grpc", "", "--grpc-listeners PLAINTEXT://127.0.0.1:17170")]
    [InlineData("Listeners:Kafka", "", "--kafka-listeners PLAINTEXT://127.0.0.1:19192")]
    public void A_differing_setting_is_reported_and_the_command_for_a_new_node_copies_it(string key, string common, string flags)
    {
        BrokerOptions member = OptionsOf($"{First} {common} {flags}");
        NodeRecord[] nodes =
        [
            Registration(1, member),
            Registration(2, OptionsOfNewNode(member)),
            Registration(3, OptionsOf($"--node-id 3 --join 127.0.0.1:17071 {common}")),
            Registration(4, member) with { About = "1.0.0" },
        ];
        Assert.Equal(
            $"{key} must be the same on every node, but has one value on nodes 1, 2, another on node 3",
            Assert.Single(SharedSettings.Differences(nodes)));
    }

    [Fact]
    public void A_claim_for_groups_differs_only_once_it_is_set_and_the_command_for_a_new_node_copies_it()
    {
        NodeRecord plain = Registration(1, OptionsOf(First));
        NodeRecord released = plain with { Node = new NodeId(2), About = plain.About + ",four,more,from,0.6.0" };
        Assert.Empty(SharedSettings.Differences([plain, released]));

        BrokerOptions member = OptionsOf($"{First} --auth:tokenissuer https://login.example.com --auth:tokengroupsclaim groups");
        Assert.Equal(
            "Auth:TokenGroupsClaim must be the same on every node, but has one value on node 1, another on node 2",
            Assert.Single(SharedSettings.Differences([Registration(1, member), released])));
        Assert.Empty(SharedSettings.Differences([Registration(1, member), Registration(2, OptionsOfNewNode(member))]));
    }

    [Fact]
    public void A_registration_with_long_addresses_waits_for_a_controller_that_takes_it()
    {
        static NodeRecord Of(string host, IEnumerable<ClusterFeature> features) =>
            new(new NodeId(1), default, "", "", "", NodeRecord.Describe("1.0.0", host + ":9092", features));

        NodeRecord released = Of(new string('h', 170), ClusterFeature.Baseline), upgraded = Of(new string('h', 170), ClusterFeature.All);
        Assert.Equal((true, false, true), (released.Accepts(released), released.Accepts(upgraded), upgraded.Accepts(upgraded)));
        Assert.True(released.Accepts(Of("logbroker-0.logbroker-headless.production.svc.cluster.local", ClusterFeature.All)));
    }

    [Fact]
    public void Equal_values_may_be_written_differently() => Assert.Empty(SharedSettings.Differences(
    [
        Registration(1, OptionsOf($"{First} --super-user a,b --console:sampleinterval 5000ms --grpc-listeners plaintext://127.0.0.1:1")),
        Registration(2, OptionsOf($"{First} --super-user b,a --grpc-listeners PLAINTEXT://127.0.0.1:2")),
    ]));

    [HeavyFact]
    public async Task Health_warns_of_a_node_without_the_archive_and_lets_a_rolling_restart_add_it()
    {
        using var ports = new HeldPorts(2);
        string[] cluster = ["--cluster", $"1@127.0.0.1:{ports.Numbers[0]},2@127.0.0.1:{ports.Numbers[1]}"];
        string[] archive = ["--archive", Directory.CreateDirectory(_directory.File("store")).FullName];
        await using ServerProcess one = await ServerProcess.StartAsync(arguments: ["--node-id", "1", .. cluster, .. archive]);
        Task<CliRun> HealthAsync(params string[] flags) => CliRun.Of(["cluster", "health", "-s", one.GrpcAddress, .. flags]);
        await using (ServerProcess two = await ServerProcess.StartAsync(_directory.File("two"), ["--node-id", "2", .. cluster]))
        {
            await Wait.UntilAsync(async () => (await HealthAsync("--wait-healthy")).MustSucceed().Output.Contains("Archive:Url must be"));
            Assert.Equal((int)ExitCode.CheckWarning, (await HealthAsync()).ExitCode);
            await two.StopAsync();
        }

        await using var again = await ServerProcess.StartAsync(_directory.File("two"), ["--node-id", "2", .. cluster, .. archive]);
        await Wait.UntilAsync(async () => (await HealthAsync()).ExitCode == 0);
    }

    public void Dispose() => _directory.Dispose();

    private BrokerOptions OptionsOf(string flags)
    {
        string[] words = flags.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        string[] tls = words.Contains("--tls-dir") ? [] : ["--tls-dir", _certificates];
        BrokerOptions? options = ServerFlags.Read([.. words, .. tls], out var errors);
        Assert.Empty(errors);
        return options!;
    }

    private BrokerOptions OptionsOfNewNode(BrokerOptions member)
    {
        NodeConfigEntry[] config =
            [.. member.Config.Values.Select(v => new NodeConfigEntry(v.Key.Name, v.Text, ConfigText.Origin(v.Origin), "", ""))];
        string printed = string.Join(' ', NodeStartCommandLine.FlagsOf(config, 2, "127.0.0.1:17072"));
        return OptionsOf($"--node-id 2 --join 127.0.0.1:17071 {printed}");
    }

    private static NodeRecord Registration(int node, BrokerOptions options) =>
        new NodeRecord(new NodeId(node), default, "", "", "", "1.0.0").WithSettingDigests(SharedSettings.DigestsOf(options))
            .WithGroupsClaimDigest(SharedSettings.DigestOfGroupsClaim(options.Security.GroupsClaim));

    [GeneratedRegex(@"same (\w+ )?on (every node|all nodes)")]
    private static partial Regex SameEverywhere();
}
