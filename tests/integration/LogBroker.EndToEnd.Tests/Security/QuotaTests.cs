using System.Buffers;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests;

/// <summary>Quotas on the listeners. They are so low that a client would wait for hours unless the test removed them.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class QuotaTests(SecuredServer secured)
{
    [Fact]
    public async Task A_producer_over_its_quota_waits_on_both_listeners_and_others_do_not()
    {
        string user = await secured.UserAsync("loud");
        await secured.Admin.Access.SetQuotaAsync(new(user), QuotaKeys.ProducerByteRate, 10);
        await using KafkaConnection kafka = await secured.KafkaAsync(secured.Authority.Issue(user));
        var records = new KafkaRecords(new ReadOnlySequence<byte>(TestBatches.Of(1, 10_000)));
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 30_000,
            TopicData = [new() { Name = user, PartitionData = [new() { Records = records }] }],
        };
        Assert.InRange((await kafka.RequestAsync<ProduceResponse>(request, 9)).ThrottleTimeMs, 1_000_000, 1_020_000);

        await using KafkaConnection fresh = await secured.KafkaAsync(secured.Authority.Issue(user));
        var waiting = Task.WhenAll(kafka.RequestAsync<ProduceResponse>(request, 9), fresh.RequestAsync<ProduceResponse>(request, 9));
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, SecuredServer.Password));
        await using var producer = client.CreateProducer<string, string>(user);
        var third = producer.ProduceAsync("k", "waits").AsTask();
        await UntilWaitedAsync(QuotaKeys.ProducerByteRate, seconds: 6);
        await using var other = secured.Admin.CreateProducer<string, string>(user);
        Assert.Equal(1, (await other.ProduceAsync("k", "passes")).Offset);

        await secured.Admin.Access.DeleteQuotaAsync(new(user), QuotaKeys.ProducerByteRate);
        IEnumerable<long> offsets = (await waiting).Select(response => response.Responses[0].PartitionResponses[0].BaseOffset);
        Assert.Equal([2, 3, 4], offsets.Append((await third).Offset).Order());
    }

    [Fact]
    public async Task A_reader_over_its_quota_gets_nothing_on_a_new_connection_either()
    {
        string user = await secured.UserAsync("greedy");
        await using var producer = secured.Admin.CreateProducer<string, string>(user);
        await producer.ProduceAsync("k", new string('v', 10_000));
        await secured.Admin.Access.SetQuotaAsync(new(user), QuotaKeys.ConsumerByteRate, 1);
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, SecuredServer.Password));
        await client.ReadAsync<string, string>(user, Position.Start).FirstAsync();

        await using KafkaConnection kafka = await secured.KafkaAsync(secured.Authority.Issue(user));
        IKafkaMessage fetch = new SampleRequests(user, "", default).Of(KafkaApi.Fetch);
        Assert.True(await kafka.RequestAsync<FetchResponse>(fetch, 12) is { Responses: [], ThrottleTimeMs: > 0 });
        await secured.Admin.Access.DeleteQuotaAsync(new(user), QuotaKeys.ConsumerByteRate);
        Assert.NotEqual(0, (await kafka.RequestAsync<FetchResponse>(fetch, 12)).Responses[0].Partitions[0].Records.Length);
    }

    [Fact]
    public async Task A_search_is_charged_for_the_bytes_it_scans_and_is_throttled_like_a_reader()
    {
        string user = await secured.UserAsync("curious");
        await using var producer = secured.Admin.CreateProducer<string, string>(user);
        await producer.ProduceAsync("k", new string('v', 10_000));
        await secured.Admin.Access.SetQuotaAsync(new(user), QuotaKeys.ConsumerByteRate, 1);
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, SecuredServer.Password));
        Assert.Empty(await client.SearchAsync(user, new() { Text = "absent" }).ToListAsync());

        Task<int> second = client.SearchAsync(user, new() { Text = "v" }).CountAsync().AsTask();
        await UntilWaitedAsync(QuotaKeys.ConsumerByteRate, seconds: 1);
        Assert.False(second.IsCompleted);
        await secured.Admin.Access.DeleteQuotaAsync(new(user), QuotaKeys.ConsumerByteRate);
        Assert.Equal(1, await second);
    }

    [Fact]
    public async Task Requests_wait_when_the_request_time_quota_is_used_up()
    {
        var entity = new QuotaEntity(ClientId: "chatty");
        await secured.Admin.Access.SetQuotaAsync(entity, QuotaKeys.RequestPercentage, 1e-9);
        await using KafkaConnection kafka = await secured.KafkaAsync(secured.Authority.Issue("anybody"));
        kafka.ClientId = "chatty";
        await RequestAsync(kafka);
        Task second = RequestAsync(kafka);

        await UntilWaitedAsync(QuotaKeys.RequestPercentage, seconds: 1);
        Assert.False(second.IsCompleted);
        await secured.Admin.Access.DeleteQuotaAsync(entity, QuotaKeys.RequestPercentage);
        await second;
    }

    [Theory]
    [InlineData(QuotaKeys.MaxConnections, 1)]
    [InlineData(QuotaKeys.ConnectionCreationRate, 0.001)]
    public async Task A_connection_over_the_quota_is_refused(string key, double limit)
    {
        await secured.Admin.Access.SetQuotaAsync(new(User: key), key, limit);
        await using KafkaConnection first = await secured.KafkaAsync(secured.Authority.Issue(key));
        await using KafkaConnection second = await secured.KafkaAsync(secured.Authority.Issue(key));
        await RequestAsync(first);

        await Assert.ThrowsAsync<EndOfStreamException>(() => RequestAsync(second));
        await RequestAsync(first);
        await secured.LoggedAsync(key, "is used up");
    }

    private static Task<MetadataResponse> RequestAsync(KafkaConnection kafka) =>
        kafka.RequestAsync<MetadataResponse>(new MetadataRequest(), 12);

    private async Task UntilWaitedAsync(string key, int seconds)
    {
        using HttpClient http = secured.Http(secured.Authority.Issue("admin"));
        string series = $"logbroker_throttle_seconds_total{{quota=\"{key}\"}} ";
        await Wait.UntilAsync(async () => (await http.GetStringAsync("/metrics")).Split('\n')
            .Any(line => line.StartsWith(series, StringComparison.Ordinal) && double.Parse(line[series.Length..]) >= seconds));
    }
}
