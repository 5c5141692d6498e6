using System.Buffers;
using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using LogBroker.Client;
using LogBroker.Client.Extensions;
using LogBroker.Features.Tests.Handling;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace LogBroker.Features.Tests.Sdk;

/// <summary>Runs every example of the SDK's guide, each test on a broker of its own.</summary>
public sealed partial class SdkGuideTests : IAsyncLifetime
{
    private readonly HandlerBroker _broker = new();

    /// <summary>Collects what the examples print.</summary>
    private Lines Console { get; } = new();

    public async ValueTask InitializeAsync()
    {
        await _broker.InitializeAsync();
        await _broker.Client.Topics.CreateAsync("orders", t => t.Partitions = 6);
    }

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Fact]
    public void Every_example_of_the_guide_is_in_this_file()
    {
        static string Read(string path) => Regex.Replace(File.ReadAllText(Path.Combine(RepositoryRoot.Path, path)), "(?m)^ +", "");
        string own = Read("tests/features/LogBroker.Features.Tests/Sdk/SdkGuideTests.cs");
        string[] guides = ["sdk", "producing", "serializers", "consuming", "handlers", "tables", "from-confluent-kafka"];
        foreach (string page in guides.Select(name => $"docs/guides/{name}.md").Append("client/LogBroker.Client/README.md"))
        {
            string[] examples = Read(page).Split("```csharp\n")[1..];
            Assert.NotEmpty(examples);
            Assert.All(examples, example => Assert.Contains(example.Split("```")[0], own));
        }
    }

    [Fact]
    public async Task The_first_program_reads_what_it_wrote()
    {
        string servers = _broker.Server.Servers;
        await using var client = new LogBrokerClient(servers);    // such as "localhost:7070"
        await client.Topics.EnsureAsync("orders", t => t.Partitions = 6);

        await using (var producer = client.CreateProducer<string, string>("orders"))
        {
            ProduceReceipt at = await producer.ProduceAsync("customer-7", "two coffees");
            Console.WriteLine($"partition {at.Partition}, offset {at.Offset}, {at.Durability}");
        }

        await foreach (var record in client.ReadAsync<string, string>("orders", Position.Start, until: Position.End))
        {
            Console.WriteLine($"{record.Key}: {record.Value}");
        }

        Assert.Equal("customer-7: two coffees", Console.Last());
    }

    [Fact]
    public async Task A_record_has_headers_and_many_are_flushed()
    {
        var client = _broker.Client;
        var cancellationToken = CancellationToken.None;
        await using var orders = client.CreateProducer<string, string>("orders");
        ProduceReceipt receipt = await orders.ProduceAsync("customer-7", "two coffees", cancellationToken);
        await orders.ProduceAsync(
            "customer-7", "a cake", headers: [TextHeader.Of("source", "web")], cancellationToken: cancellationToken);
        Assert.Equal(0, receipt.Offset);
        Assert.Equal([null, "web"], (await _broker.ReadAsync("orders")).Select(r => r.Headers.GetText("source")));

        await using Producer producer = client.CreateProducer(new ProducerOptions
        {
            Compression = Compression.Gzip,
            DeliveryTimeout = TimeSpan.FromSeconds(30),
        });
        for (int i = 0; i < 100_000; i++)
        {
            await producer.EnqueueAsync("orders", new ProducerRecord(BitConverter.GetBytes(i)));
        }

        await producer.FlushAsync();    // throws if any of them failed
        Assert.Equal(100_002, (await client.ListOffsetsAsync("orders", Position.End)).Sum(end => end.Offset));
    }

    [Fact]
    public async Task Jobs_share_a_producer_through_scopes()
    {
        async Task ImportAsync(IProducer<string, string> shared, IEnumerable<string> rows)
        {
            IProducer<string, string> mine = shared.CreateFlushScope();
            await Parallel.ForEachAsync(rows, (row, stop) => mine.EnqueueAsync(row, row, stop));
            await mine.FlushAsync();    // throws if and only if one of these rows failed
        }

        await using var orders = _broker.Client.CreateProducer<string, string>("orders");
        await Task.WhenAll(ImportAsync(orders, ["a", "b"]), ImportAsync(orders, ["c"]));
        Assert.Equal(3, (await _broker.ReadAsync("orders")).Count);
    }

    [Fact]
    public async Task A_program_from_confluent_kafka_learns_that_a_record_was_not_written()
    {
        await using var orders = _broker.Client.CreateProducer<string, string>("missing");
        try
        {
            await orders.ProduceAsync("customer-7", "two coffees");
        }
        catch (OutcomeUnknownException e)    // PersistenceStatus.PossiblyPersisted
        {
            Console.WriteLine($"writing it again may duplicate it: {e.Message}");
        }
        catch (LogBrokerException e)    // PersistenceStatus.NotPersisted
        {
            Console.WriteLine($"not written: {e.Reason}; try later: {e.IsRetriable}");
        }

        Assert.StartsWith("not written: UnknownTopicOrPartition", Console.Single());
    }

    [Fact]
    public async Task Errors_name_their_cause()
    {
        var client = _broker.Client;
        await using Producer producer = client.CreateProducer();
        var opened = new ProducerRecord("opened"u8.ToArray()) { Partition = 0, ExpectedOffset = 0 };
        await producer.ProduceAsync("orders", opened);
        try
        {
            await producer.ProduceAsync("orders", opened);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.OffsetMismatch)
        {
            Console.WriteLine($"another record came first; the next offset is {e.Details["actual"]}");
        }

        Assert.Equal("another record came first; the next offset is 1", Console.Single());
        var record = new ProducerRecord(new byte[20_000_000]) { Partition = 0 };
        var cancellationToken = CancellationToken.None;
        try
        {
            await producer.ProduceAsync("orders", record, cancellationToken);
        }
        catch (OutcomeUnknownException e)
        {
            Console.WriteLine($"it may have been written: {e.Message}");
        }
        catch (ServerUnreachableException e)
        {
            Console.WriteLine(e.Message);    // cannot reach localhost:7070: Connection refused
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.RecordTooLarge)
        {
            Console.WriteLine($"{e.Topic}/{e.Partition}: {e.Message}");
        }

        Assert.StartsWith("orders/0: ", Console.Last());
    }

    [Fact]
    public async Task Typed_producers_write_json_and_numbers()
    {
        var client = _broker.Client;
        await client.Topics.CreateAsync("visits");
        await using Producer producer = client.CreateProducer();
        Producer<string, Order> orders = producer.For<string, Order>("orders", valueSerializer: Serde.Json<Order>());
        Producer<string, long> visits = producer.For<string, long>("visits");
        await orders.ProduceAsync("customer-7", new Order(2, "coffee"));
        await visits.ProduceAsync("customer-7", 12);

        Assert.Equal(["""{"count":2,"what":"coffee"}"""], await ValuesAsync("orders", Serde.String));
        Assert.Equal([12], await ValuesAsync("visits", Serde.Int64));
    }

    [Fact]
    public async Task Generated_json_and_a_format_with_a_header_are_read_back()
    {
        var client = _broker.Client;
        await using var orders = client.CreateProducer<string, Order?>("orders", valueSerializer: Serde.Json(AppJson.Default.Order));
        await orders.ProduceAsync("customer-7", new Order(2, "coffee"));
        await orders.ProduceAsync("customer-7", null);    // a tombstone: null is not empty
        Assert.Equal(["""{"Count":2,"What":"coffee"}""", null], await ValuesAsync("orders", Serde.String));

        var versioned = new VersionedJson<Order>();
        string topic = await _broker.TopicAsync(1);
        await _broker.Producer.For(topic, Serde.String, versioned).ProduceAsync("a", new Order(1, "tea"));
        Assert.Equal([new Order(1, "tea")], await ValuesAsync(topic, versioned));
        await Assert.ThrowsAsync<LogBrokerException>(() => ValuesAsync("orders", versioned));
    }

    [Fact]
    public async Task Several_kinds_of_event_share_a_topic()
    {
        var client = _broker.Client;
        ISerde<OrderEvent> json = Serde.Json<OrderEvent>();
        await using var events = client.CreateProducer<string, OrderEvent>("orders", valueSerializer: json);
        await events.ProduceAsync("order-1", new OrderPlaced(12));    // {"$type":"placed","total":12}
        await events.ProduceAsync("order-1", new OrderCancelled("too late"));

        await foreach (var record in client.ReadAsync("orders", Position.Start, Position.End, Serde.String, json))
        {
            Console.WriteLine(record.Value switch
            {
                OrderPlaced placed => $"charge {placed.Total}",
                OrderCancelled cancelled => $"refund: {cancelled.Reason}",
                _ => "ignored",
            });
        }

        Assert.Equal(["charge 12", "refund: too late"], Console);
        Assert.Equal("""{"$type":"placed","total":12}""", (await ValuesAsync("orders", Serde.String))[0]);
    }

    [Fact]
    public async Task The_partitioner_of_librdkafka_takes_the_checksum_of_the_key()
    {
        var client = _broker.Client;
        var options = new ProducerOptions { Partitioner = Crc32Partitioner.Instance };
        await using var orders = client.CreateProducer<string, string>("orders", options: options);
        Assert.Equal((int)(0xCBF43926 % 6), (await orders.ProduceAsync("123456789", "")).Partition);
    }

    [Fact]
    public async Task Readers_start_at_the_given_position()
    {
        var client = _broker.Client;
        var orders = _broker.Producer.For<string, string>("orders");
        await orders.ProduceAsync("a", """{"total":120,"why":"refund"}""", partition: 1, headers: [TextHeader.Of("source", "web")]);
        await orders.ProduceAsync("b", "{}", partition: 2);
        PositionRange range = PositionRange.Parse("@-1h:end");    // start, end, 47, +10, -10, 2026-02-14, @-1h
        await foreach (ConsumedRecord record in client.ReadAsync("orders", range.From, range.Until))
        {
            Console.WriteLine($"{record.Partition}/{record.Offset} {record.Timestamp:O} {record.Value?.Length} bytes");
        }

        Assert.Equal(2, Console.Count);
        Console.Clear();
        var query = new SearchQuery { Text = "refund", Where = ["value.total > 100", "header.source = web"], Limit = 20 };
        await foreach (ConsumedRecord match in client.SearchAsync("orders", query))
        {
            Console.WriteLine($"{match.Partition}/{match.Offset} {match.Timestamp:O}");
        }

        Assert.StartsWith("1/0 ", Console.Single());
        var nextOffsets = new Dictionary<TopicPartition, long> { [new("orders", 1)] = 1 };
        var options = new ReadOptions
        {
            StartPositions = nextOffsets.ToDictionary(saved => saved.Key, saved => Position.At(saved.Value)),
        };
        await foreach (var record in client.ReadAsync<string, string>("orders", Position.Start, Position.End, options: options))
        {
            nextOffsets[new TopicPartition(record.Topic, record.Partition)] = record.Offset + 1;
        }

        Assert.Equal([1, 1], nextOffsets.Values);
    }

    [Fact]
    public Task Events_report_the_end() => RunUntilAsync("is read up to 1", async (client, cancellationToken) =>
    {
        await foreach (ReadEvent e in client.ReadEventsAsync(["orders"], Position.Start, cancellationToken: cancellationToken))
        {
            switch (e.Kind)
            {
                case ReadEventKind.Record: Handle(e.Record); break;
                case ReadEventKind.CaughtUp: Console.WriteLine($"partition {e.Partition} is read up to {e.Offset}"); break;
                case ReadEventKind.Truncated: Console.WriteLine($"{e.PreviousOffset} to {e.Offset} were deleted unread"); break;
            }
        }
    });

    [Fact]
    public async Task A_group_commits_and_is_reset()
    {
        await RunInGroupAsync(async (client, cancellationToken) =>
        {
            await using var consumer = client.CreateConsumer<string, string>("billing", "orders");
            await foreach (Record<string, string> record in consumer.ConsumeAsync(cancellationToken))
            {
                Console.WriteLine($"{record.Partition}/{record.Offset} {record.Key}: {record.Value}");
            }
        });

        var client = _broker.Client;
        GroupLag lag = await client.Groups.GetLagAsync("billing");
        IReadOnlyList<GroupWithLag> lagOfAll = await client.Groups.ListWithLagAsync();
        Console.WriteLine($"{lag.Records} records, {lag.Time} behind");
        OffsetPlan plan = await client.Groups.PlanResetAsync("billing", DateTimeOffset.UtcNow.AddHours(-1));
        foreach (OffsetChange change in plan.Changes)
        {
            Console.WriteLine($"{change.Topic}/{change.Partition}: {change.Before} to {change.After}");
        }

        await plan.ApplyAsync();
        Assert.Single(lagOfAll);
        Assert.Equal(0, await _broker.CommittedAsync("billing"));
    }

    [Fact]
    public Task Parallel_work_is_committed() => RunInGroupAsync(async (client, cancellationToken) =>
    {
        await using var consumer = client.CreateConsumer<string, string>(
            new ConsumerOptions { GroupId = "billing", Topics = ["orders"], CommitMode = CommitMode.WhenDone });
        await Parallel.ForEachAsync(consumer.ConsumeAsync(), cancellationToken, async (record, stop) =>
        {
            await ChargeAsync(record.Value, stop);
            consumer.MarkDone(record);
        });
    });

    [Fact]
    public Task Batches_are_committed_manually() => RunInGroupAsync(async (client, cancellationToken) =>
    {
        await using var consumer = client.CreateConsumer(new ConsumerOptions
        {
            GroupId = "billing",
            Topics = ["orders"],
            CommitMode = CommitMode.Manual,
            OnRevoking = async (member, partitions, stop) => await member.CommitAsync(stop),
        });
        await foreach (var batch in consumer.ConsumeBatchesAsync(500, TimeSpan.FromMilliseconds(50), cancellationToken))
        {
            Store(batch);
            await consumer.CommitAsync(cancellationToken);
        }
    });

    [Fact]
    public Task A_handler_commits() => RunInGroupAsync(async (client, cancellationToken) =>
    {
        await client.HandleAsync<string, string>(
            new ConsumerOptions { GroupId = "billing", Topics = ["orders"] },
            (record, stop) => ChargeAsync(record.Value, stop),
            new HandlerOptions { Concurrency = 16, Attempts = 3 },
            cancellationToken: cancellationToken);
    });

    [Fact]
    public async Task A_service_imports_batches_and_pauses()
    {
        await _broker.Client.Topics.DeleteAsync("orders");
        var builder = WebApplication.CreateSlimBuilder(
            ["--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=None", $"--ConnectionStrings:log={_broker.Server.Servers}"]);
        var database = new OrderDatabase();
        builder.Services.AddSingleton(database);
        builder.Services.AddHealthChecks().AddLogBroker(tags: ["ready"], timeout: TimeSpan.FromSeconds(3));
        builder.AddLogBrokerClient("log");    // ConnectionStrings:log is "localhost:7070"
        builder.Services.AddLogBrokerTopic("orders", t => t.Partitions = 6);
        builder.Services.AddLogBrokerProducer<string, Order>("orders");
        builder.Services.AddLogBrokerHandler<OrderImport>("orders", "import", o => o with { BatchSize = 1000 });
        await using var app = builder.Build();

        app.MapPost("/orders/{id}", async (string id, Order order, IProducer<string, Order> orders) =>
        {
            await orders.ProduceAsync(id, order, headers: [TextHeader.Of("source", "web")]);
            return Results.Accepted();
        });
        app.MapPost("/orders", async (Dictionary<string, Order> many, IProducer<string, Order> orders) =>
        {
            foreach ((string id, Order order) in many)
            {
                await orders.EnqueueAsync(id, order);
            }

            await orders.FlushAsync();    // throws for this request's orders, not for those of others
            return Results.Accepted();
        });
        app.MapPost("/import/pause", ([FromKeyedServices("import")] HandlerControl import) => import.Pause());
        app.MapPost("/import/resume", ([FromKeyedServices("import")] HandlerControl import) => import.Resume());

        await app.StartAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(app.Urls.Single()) };
        (await http.PostAsync("/import/pause", null)).EnsureSuccessStatusCode();
        (await http.PostAsJsonAsync("/orders/a", new Order(2, "coffee"))).EnsureSuccessStatusCode();
        Assert.Empty(database.Rows);
        (await http.PostAsync("/import/resume", null)).EnsureSuccessStatusCode();
        await Wait.UntilAsync(() => database.Rows.Length > 0);
        Assert.Equal([("a", new Order(2, "coffee"), "web")], database.Rows);
        (await http.PostAsJsonAsync("/orders", new Dictionary<string, Order> { ["b"] = new(1, "tea") })).EnsureSuccessStatusCode();
        await Wait.UntilAsync(() => database.Rows.Length == 2);
        await app.StopAsync();
    }

    [Fact]
    public async Task A_table_is_read_by_key_and_written_on_a_condition()
    {
        var client = _broker.Client;
        await client.Topics.EnsureAsync("stock", t => t.Config["cleanup.policy"] = "compact");
        await using var stock = client.OpenTable<string, long>("stock");
        await stock.PutAsync("apples", 5);
        TableEntry<string, long> apples = await stock.GetAsync("apples");
        Console.WriteLine($"{apples.Value}, as of offset {apples.Freshness.AppliedOffset}");
        await foreach (TableEntry<string, long> entry in stock.ScanAsync("a"))
        {
            Console.WriteLine($"{entry.Key}: {entry.Value}");
        }

        Assert.Equal(["5, as of offset 1", "apples: 5"], Console);
        await client.Topics.EnsureAsync("seats", t => t.Config["cleanup.policy"] = "compact");
        await using Producer producer = client.CreateProducer();
        TableEntry<string, string> seat = await producer.OpenTable<string, string>("seats").GetAsync("12A");
        if (!seat.HasValue)
        {
            var booking = new ProducerRecord("12A"u8.ToArray(), "customer-7"u8.ToArray()) { ExpectedKeyVersion = seat.Offset };
            await producer.ProduceAsync("seats", booking);    // fails with KeyVersionMismatch if another writer was first
        }

        Assert.Equal(["customer-7"], await ValuesAsync("seats", Serde.String));
    }

    [HeavyFact]
    public async Task A_user_gets_a_password_and_a_permission()
    {
        await using var secured = new SecuredServer();
        await secured.InitializeAsync();
        await secured.Admin.Topics.CreateAsync("orders");
        string servers = secured.Server.GrpcAddress;
        string password = SecuredServer.Password;
        string certs = Path.GetDirectoryName(secured.NodeDirectory)!;
        File.Copy(secured.AuthorityFile, $"{certs}/ca.crt");
        await using var admin = new LogBrokerClient(new LogBrokerClientOptions
        {
            Servers = servers,
            Tls = TlsOptions.FromDirectory($"{certs}/admin"),
        });
        await admin.Access.SetUserAsync("shop", password);
        await admin.Access.CreateRulesAsync([new AccessRule("User:shop", AccessOperation.Write, AccessResource.Topic, "orders")]);
        await admin.Access.SetQuotaAsync(new QuotaEntity(User: "shop"), QuotaKeys.ProducerByteRate, 1024 * 1024);
        await using var shop = new LogBrokerClient(admin.Options with
        {
            Tls = new TlsOptions { AuthorityFile = $"{certs}/ca.crt" },
            Credentials = Credentials.Password("shop", password),
        });

        await using var orders = shop.CreateProducer<string, string>("orders");
        Assert.Equal(0, (await orders.ProduceAsync("a", "b")).Offset);
    }

    [Fact]
    public async Task The_plain_consumer_prints_what_the_plain_producer_wrote()
    {
        Platform.RequireLinux("it sends SIGINT");
        var built = new DirectoryInfo(AppContext.BaseDirectory);
        string[] Sample(string name) =>
            [$"{RepositoryRoot.Path}/docs/examples/{name}/bin/{built.Parent!.Name}/{built.Name}/{name}.dll", _broker.Server.Servers];
        Assert.Equal(0, (await ProgramRun.RunAsync("dotnet", Sample("PlainProducer"))).ExitCode);

        await using var consumer = ProgramRun.Start("dotnet", Sample("PlainConsumer"));
        await Wait.UntilAsync(() => consumer.OutputLines.Count == 4);
        Signals.Send(consumer.ProcessId, Signals.Interrupt);
        Assert.Equal(0, await consumer.WaitForExitAsync(TimeSpan.FromMinutes(1)));
        Assert.Contains("de: hallo, from sample", consumer.OutputLines);
        Assert.Equal(3, await _broker.CommittedAsync("greeter"));
    }

    private async Task RunInGroupAsync(Func<LogBrokerClient, CancellationToken, Task> example)
    {
        await RunUntilAsync("tea", example);
        Assert.Equal(1, await _broker.CommittedAsync("billing"));
    }

    private async Task RunUntilAsync(string printed, Func<LogBrokerClient, CancellationToken, Task> example)
    {
        await _broker.WriteAsync("orders", "tea");
        using var stop = new CancellationTokenSource();
        Task running = example(_broker.Client, stop.Token);
        await Wait.UntilAsync(() => running.IsCompleted || Console.Any(line => line.Contains(printed)));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    private async Task<List<T>> ValuesAsync<T>(string topic, IDeserializer<T> values) =>
        await _broker.Client.ReadAsync(topic, Position.Start, Position.End, Serde.String, values).Select(r => r.Value).ToListAsync();

    private void Handle(ConsumedRecord record) => Console.WriteLine(Serde.String.Deserialize(record.Value!.Value.Span, isNull: false)!);

    private void Store(IReadOnlyList<ConsumedRecord> batch) => Handle(batch.Single());

    private Task ChargeAsync(string order, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        Console.WriteLine(order);
        return Task.CompletedTask;
    }

    internal sealed record Order(int Count, string What);

    [JsonDerivedType(typeof(OrderPlaced), "placed")]
    [JsonDerivedType(typeof(OrderCancelled), "cancelled")]
    internal abstract record OrderEvent;

    internal sealed record OrderPlaced(int Total) : OrderEvent;

    internal sealed record OrderCancelled(string Reason) : OrderEvent;

    [JsonSerializable(typeof(Order))]
    internal sealed partial class AppJson : JsonSerializerContext;

    internal sealed class VersionedJson<T> : IRecordSerde<T>
    {
        private readonly ISerde<T> _json = Serde.Json<T>();

        public ValueTask<bool> SerializeAsync(
            T value, IBufferWriter<byte> output, SerializerContext context, CancellationToken cancellationToken)
        {
            context.Headers.Add(TextHeader.Of("version", "2"));
            return new(_json.Serialize(value, output));
        }

        public ValueTask<T> DeserializeAsync(
            ReadOnlyMemory<byte>? bytes, DeserializerContext context, CancellationToken cancellationToken) =>
            context.Headers.GetText("version") == "2"
                ? new(_json.Deserialize(bytes.GetValueOrDefault().Span, isNull: bytes is null))
                : throw new InvalidDataException($"{context.Topic} has a record of another version");
    }

    internal sealed class OrderImport(OrderDatabase database) : IRecordBatchHandler<string, Order>
    {
        public Task HandleAsync(IReadOnlyList<Record<string, Order>> records, CancellationToken cancellationToken) =>
            database.UpsertAllAsync(records.Select(r => (r.Key, r.Value, r.Headers.GetText("source"))), cancellationToken);
    }

    internal sealed class OrderDatabase
    {
        public (string, Order, string?)[] Rows { get; private set; } = [];

        public Task UpsertAllAsync(IEnumerable<(string, Order, string?)> rows, CancellationToken cancellation) =>
            Task.Run(() => Rows = [.. Rows, .. rows], cancellation);
    }

    private sealed class Lines : ConcurrentQueue<string>
    {
        public void WriteLine(string line) => Enqueue(line);
    }
}
