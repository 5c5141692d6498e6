using System.Text;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using LogBroker.Features.Tests.Handling;
using LogBroker.Features.Tests.Queues;

namespace LogBroker.Features.Tests;

/// <summary>Each kind of reader gets records that are only in the archive, from a real broker. Rules: docs/internals/archive.md.</summary>
public sealed class ArchiveReaderTests : IAsyncLifetime
{
    private const string Topic = "orders";
    private const int Records = 3_000;

    private readonly DirectoryInfo _store = Directory.CreateTempSubdirectory("logbroker-archive-");
    private LogBrokerTestServer _server = null!;
    private LogBrokerClient _client = null!;

    public async ValueTask InitializeAsync() => await StartAsync();

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _store.Delete(recursive: true);
    }

    [Fact]
    public async Task I13_A_search_reads_only_the_archived_blocks_that_can_match_in_either_direction()
    {
        await FillAsync(Topic, "search.index=true");
        foreach (bool isNewestFirst in new[] { false, true })
        {
            var found = await _client.FindAsync(Topic, new SearchQuery { Query = "order700", NewestFirst = isNewestFirst });
            Assert.Equal([(0, 700)], found.Matches);
            Assert.InRange(found.Progress.BytesSkipped, Records * 100 * 3 / 4, long.MaxValue);
        }

        Assert.Equal([(0, 700), (0, 2_999)], (await _client.FindAsync(Topic, "order700* or order2999")).Matches);
    }

    [Fact]
    public async Task A_queue_delivers_dead_letters_and_redrives_archived_records()
    {
        await FillAsync(Topic);
        await _client.QueueAsync(Topic, order: "none");
        bool isRepaired = false;
        await using var worker = new RunningHandler(
            _server, Topic, (call, _) => RunningHandler.FailIf(!isRepaired && call.Contains("00 ", StringComparison.Ordinal)));
        await _client.UntilAsync(Topic, c => c is { Accepted: Records - 29, Dead: 29, Unfinished: 0 });

        isRepaired = true;
        await _client.Queues.RedriveAsync(Topic);
        await _client.UntilAsync(Topic, c => c is { Accepted: Records, Unfinished: 0 });
    }

    [Fact]
    public async Task Kafka_clients_find_the_start_a_time_and_the_ends_of_the_local_log_and_the_archive()
    {
        ArchivedPartition status = await FillAsync(Topic);
        await using KafkaConnection kafka = await KafkaConnection.OpenAsync(_server.KafkaServers);
        async Task<long> ListAsync(long timestamp)
        {
            var requested = new ListOffsetsRequest.ListOffsetsPartition { Timestamp = timestamp, CurrentLeaderEpoch = -1 };
            var request = new ListOffsetsRequest { ReplicaId = -1, Topics = [new() { Name = Topic, Partitions = [requested] }] };
            return (await kafka.RequestAsync<ListOffsetsResponse>(request, version: 11)).Topics[0].Partitions[0].Offset;
        }

        Assert.Equal((0, 700, Records - 1), (await ListAsync(-2), await ListAsync(1_700), await ListAsync(-3)));
        Assert.InRange(await ListAsync(-4), status.LocalStartOffset, Records);
        Assert.Equal((Records - 1, Records), (await ListAsync(-5), await ListAsync(-6)));
    }

    [Fact]
    public async Task The_last_records_of_a_partition_may_begin_in_the_archive()
    {
        await FillAsync(Topic);
        Assert.Equal(5, (await _client.ReadAsync(Topic, Position.BeforeEnd(Records - 5), Position.End).FirstAsync()).Offset);
    }

    [Fact]
    public async Task A19_Schemas_keep_their_ids_in_a_restore_and_new_ones_get_others()
    {
        SchemaDefinition Schema(string type) => new(SchemaFormat.Avro, $"\"{type}\"");
        await _client.Schemas.RegisterAsync("a", Schema("int"));
        await _client.Schemas.RegisterAsync("b", Schema("long"));
        await Wait.UntilAsync(async () =>
            (await _client.Archive.GetStatusAsync()).Partitions is [var metadata] && metadata.ArchivedEndOffset == metadata.HighWatermark);
        await StopAsync();
        await StartAsync();

        await _client.Archive.RestoreAsync(_store.FullName);
        Assert.Equal(2, (await _client.Schemas.GetVersionAsync("b")).Resolved.Schema.Id);
        Assert.Equal(1_000_003, (await _client.Schemas.RegisterAsync("c", Schema("string"))).Version.Id);
    }

    private async Task StartAsync()
    {
        _server = await ServerTests.StartAsync(new LogBrokerTestServerOptions
        {
            ServesKafka = true,
            Configuration = new Dictionary<string, string>
            {
                ["Archive:Url"] = _store.FullName,
                ["Archive:UploadInterval"] = "100ms",
                ["Storage:RetentionCheckInterval"] = "50ms",
            },
        });
        _client = _server.CreateClient();
    }

    private async Task StopAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
    }

    /// <summary>Writes "order0" and so on, with timestamps from 1,000 on, and waits until most of them are only in the archive.</summary>
    private async Task<ArchivedPartition> FillAsync(string topic, params string[] settings)
    {
        await _client.CreateAsync(topic, 1, ["remote.storage.enable=true", "local.retention.bytes=1", .. settings]);
        await _client.WriteAsync(topic, Enumerable.Range(0, Records)
            .Select(i => new ProducerRecord(Encoding.UTF8.GetBytes($"order{i,-95}")) { TimestampMs = 1_000 + i }));
        ArchivedPartition? status = null;
        await Wait.UntilAsync(async () =>
            (status = (await _client.Archive.GetStatusAsync()).Partitions.FirstOrDefault(p => p.Topic == topic))
                is { ArchivedEndOffset: Records, LocalStartOffset: > Records * 3 / 4 });
        return status!;
    }
}
