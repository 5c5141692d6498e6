using System.Text.RegularExpressions;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>ApiVersions, from which Kafka clients learn the supported requests.</summary>
public sealed class ApiVersionsTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Every_version_lists_the_supported_apis(short version)
    {
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(TestKafkaServer.Echo());
        await using KafkaConnection client = await server.ConnectAsync();
        var request = new ApiVersionsRequest { ClientSoftwareName = "a-client", ClientSoftwareVersion = "1.0" };
        ApiVersionsResponse response = await client.RequestAsync<ApiVersionsResponse>(request, version);
        Assert.Equal(0, response.ErrorCode);
        Assert.Equal([(12, 0, 4), (18, 0, 4)], response.ApiKeys.Select(api => ((int)api.ApiKey, (int)api.MinVersion, (int)api.MaxVersion)));
        Assert.Equal(version < 3 ? -1 : 1, response.FinalizedFeaturesEpoch);
        string[] features = version < 3 ? [] : ["group.version=1", "metadata.version=30", "transaction.version=2", "share.version=1"];
        Assert.Equal(features, response.FinalizedFeatures.Select(f => $"{f.Name}={f.MaxVersionLevel}"));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(99)]
    [InlineData(-1)]
    public async Task An_unknown_version_gets_a_response_in_version_0(short version)
    {
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(TestKafkaServer.Echo());
        await using KafkaConnection client = await server.ConnectAsync();
        await client.SendBytesAsync(KafkaConnection.FrameOf(new KafkaHeader(18, version, 42, "new"), new ApiVersionsRequest()));
        Assert.Equal([0, 0, 0, 42, 0, 35, 0, 0, 0, 1, 0, 18, 0, 0, 0, 4], await client.ReceiveFrameAsync());

        // The client retries on the same connection.
        Assert.Equal(0, (await client.RequestAsync<ApiVersionsResponse>(new ApiVersionsRequest(), version: 0)).ErrorCode);
    }

    [Theory]
    [InlineData("", "1.0")]
    [InlineData("client", "")]
    [InlineData("-client", "1.0")]
    [InlineData("client", "1.0.")]
    [InlineData("a client", "1.0")]
    [InlineData("clïent", "1.0")]
    public async Task A_bad_name_or_version_of_the_software_is_refused(string name, string softwareVersion)
    {
        await using TestKafkaServer server = await TestKafkaServer.StartAsync();
        await using KafkaConnection client = await server.ConnectAsync();
        var request = new ApiVersionsRequest { ClientSoftwareName = name, ClientSoftwareVersion = softwareVersion };
        ApiVersionsResponse response = await client.RequestAsync<ApiVersionsResponse>(request, version: 3);
        Assert.Equal((short)KafkaError.InvalidRequest, response.ErrorCode);
        Assert.Empty(response.ApiKeys);
    }

    [Fact]
    public async Task Old_clients_find_the_versions_that_they_look_for()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        var request = new ApiVersionsRequest();
        ApiVersionsResponse response = await listener.RequestAsync<ApiVersionsResponse>(KafkaApi.ApiVersions, 0, request);
        var served = response.ApiKeys.ToDictionary(api => (KafkaApi)api.ApiKey, api => (Min: api.MinVersion, Max: api.MaxVersion));

        // librdkafka before 2.11.1 looks for these exact versions, and disables compression and other features if one is missing.
        (KafkaApi Api, short Version)[] sought =
        [
            (KafkaApi.Produce, 0), (KafkaApi.Produce, 3), (KafkaApi.Produce, 7), (KafkaApi.Fetch, 4), (KafkaApi.Fetch, 10),
            (KafkaApi.ListOffsets, 1), (KafkaApi.FindCoordinator, 0), (KafkaApi.InitProducerId, 0),
        ];
        Assert.All(sought, s => Assert.InRange(s.Version, served[s.Api].Min, served[s.Api].Max));
    }

    [Fact]
    public async Task The_page_for_Kafka_clients_names_every_api_and_version()
    {
        await using AdminListener listener = await AdminListener.OpenAsync();
        ApiVersionsResponse response = await listener.RequestAsync<ApiVersionsResponse>(KafkaApi.ApiVersions, 0, new ApiVersionsRequest());
        string page = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs", "reference", "kafka-protocol.md"));
        string section = page.Split("\n## ").Single(s => s.StartsWith("APIs and versions", StringComparison.Ordinal));
        IEnumerable<string> rows = section.Split('\n').Where(line => line.StartsWith('|'));
        Assert.Equal(
            response.ApiKeys.Select(Shown).Order(),
            rows.SelectMany(row => Regex.Matches(row, @"[A-Z]\w+ \d+(–\d+)?")).Select(m => m.Value).Order());
    }

    private static string Shown(ApiVersionsResponse.ApiVersion api) =>
        $"{(KafkaApi)api.ApiKey} {api.MinVersion}" + (api.MaxVersion > api.MinVersion ? $"–{api.MaxVersion}" : "");
}
