using System.Buffers;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Protocol;
using LogBroker.Server.Registry;
using LogBroker.TestKit;

namespace LogBroker.Features.Tests.Registry;

/// <summary>The records that a topic with schema enforcement accepts, and its errors for the others.</summary>
[Guarantee("An error means not written")]
public sealed class EnforcementTests() : EnforcementScenario(nodes: 1)
{
    public static TheoryData<SchemaFormat> Formats => [SchemaFormat.Avro, SchemaFormat.Protobuf, SchemaFormat.Json];

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task G22_A_value_needs_an_id_of_the_topics_subject(SchemaFormat format)
    {
        await CreateAsync(ValueIds);
        (int id, byte[] order) = await RegisterAsync("t-value", Definition(format));
        (_, byte[] refund) = await RegisterAsync("t-key", Definition(format, "Refund"));

        Assert.Null(await RefusalOfAsync(order));
        Assert.Null(await RefusalOfAsync(Framed(id, "not checked"u8)));
        Assert.Null(await RefusalOfAsync(new ProducerRecord(Text("a tombstone"), null)));
        Assert.Matches("has no schema id.* subject t-value; write it with a serializer", await RefusalOfAsync(Text(Oslo)));
        Assert.Contains("has no schema id", await RefusalOfAsync(Text("")));
        Assert.Contains("id 2, which is not registered under subject t-value", await RefusalOfAsync(refund));
        Assert.Contains("id 77, which this registry does not have", await RefusalOfAsync(Framed(77, [])));
        Assert.Equal("0 1 2", await Site.RunAsync("consume t -f %o"));
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task G24_The_content_must_fit_and_the_error_names_the_field(SchemaFormat format)
    {
        await CreateAsync(ValueIds, Content);
        (int id, byte[] order) = await RegisterAsync("t-value", Definition(format));
        byte[] wrong = format == SchemaFormat.Json ? Framed(id, """{"city":7}"""u8) : [.. order[..^1], 0xff];

        Assert.Null(await RefusalOfAsync(order));
        Assert.Matches("does not fit schema 1 of subject t-value: city: .*; correct the value", await RefusalOfAsync(wrong));
        Assert.Contains("does not fit", await RefusalOfAsync(order[..^1]));
        Assert.Contains("does not fit", await RefusalOfAsync([.. order, 1]));
        Assert.Contains("has no schema id", await RefusalOfAsync(Text(Oslo)));
    }

    [Fact]
    public async Task G24_Plain_JSON_must_fit_the_latest_version()
    {
        await CreateAsync(Content);
        Assert.Matches("has no schema id.*or register a JSON Schema", await RefusalOfAsync(Text(Oslo)));
        (_, byte[] first) = await RegisterAsync("t-value", Definition(SchemaFormat.Json));
        Assert.Null(await RefusalOfAsync(Text(Oslo)));
        Assert.Contains("version 1 of subject t-value: city: the property is required", await RefusalOfAsync(Text("{}")));
        Assert.Contains("is not JSON at line 1", await RefusalOfAsync(Text("Oslo")));

        await Site.Client.Schemas.SetCompatibilityAsync("t-value", SchemaCompatibility.None);
        await RegisterAsync("t-value", new(SchemaFormat.Json, """{"required":["town"]}"""), """{"town":1}""");
        Assert.Contains("version 2 of subject t-value: town", await RefusalOfAsync(Text(Oslo)));
        Assert.Null(await RefusalOfAsync(first));

        await RegisterAsync("t-value", Definition(SchemaFormat.Avro));
        Assert.Contains("has no schema id", await RefusalOfAsync(Text("""{"town":1}""")));
    }

    [Fact]
    public async Task G24_Plain_JSON_may_fit_an_undeleted_earlier_version_that_the_latest_reads()
    {
        const string Closed = """{"type":"object","additionalProperties":false,"properties":{"city":{"type":"string"}""";
        await CreateAsync(Content);
        await RegisterAsync("t-value", new(SchemaFormat.Json, Closed + "}}"));
        await RegisterAsync(
            "t-value", new(SchemaFormat.Json, Closed + ""","zip":{"type":"integer","default":0}},"required":["zip"]}"""), """{"zip":1}""");
        Assert.Null(await RefusalOfAsync(Text(Oslo)));
        Assert.Contains("version 2 of subject t-value: zip: the property is required", await RefusalOfAsync(Text("""{"city":1}""")));

        await Site.RunAsync("schema delete t-value --version 1 --yes");
        Assert.Contains("version 2 of subject t-value: zip: the property is required", await RefusalOfAsync(Text(Oslo)));
    }

    [Fact]
    public async Task G22_Keys_have_a_subject_of_their_own_and_an_id_may_be_in_a_header()
    {
        await CreateAsync("confluent.key.schema.validation=true");
        (int id, byte[] key) = await RegisterAsync("t-key", Definition(SchemaFormat.Avro));
        Assert.Null(await RefusalOfAsync(new ProducerRecord(key, Text("any value"))));
        Assert.Null(await RefusalOfAsync(Text("no key")));
        Assert.Matches("the key has no schema id.* t-key", await RefusalOfAsync(new ProducerRecord(Text("plain"), null)));

        await Site.RunAsync($"topic alter t --set {Content} --yes");
        var guid = new ArrayBufferWriter<byte>();
        SchemaFrame.WriteId(new SchemaId((await Site.Client.Schemas.GetAsync(id)).Schema.Guid), guid);
        RecordHeader[] headers = [new(SchemaFrame.KeyHeader, guid.WrittenMemory)];
        Assert.Null(await RefusalOfAsync(new ProducerRecord(key[SchemaFrame.PrefixBytes..], null) { Headers = headers }));
        Assert.Contains("the key does not fit", await RefusalOfAsync(new ProducerRecord(key, null) { Headers = headers }));
    }

    [Theory]
    [InlineData(SchemaFormat.Avro, "io.confluent.kafka.serializers.subject.RecordNameStrategy", "")]
    [InlineData(SchemaFormat.Protobuf, "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy", "t-")]
    [InlineData(SchemaFormat.Json, "TopicRecordNameStrategy", "t-")]
    public async Task G22_A_strategy_names_the_subject_after_the_record(SchemaFormat format, string strategy, string prefix)
    {
        await CreateAsync(ValueIds, Content, $"confluent.value.subject.name.strategy={strategy}");
        (int id, byte[] order) = await RegisterAsync(prefix + "shop.Order", Definition(format));
        (_, byte[] refund) = await RegisterAsync(prefix + "shop.Refund", Definition(format, "Refund"));
        (_, byte[] misplaced) = await RegisterAsync("t-value", Definition(format, "Return"));

        Assert.Null(await RefusalOfAsync(order));
        Assert.Null(await RefusalOfAsync(refund));
        Assert.Contains($"not registered under subject \"{prefix}shop.Return\"", await RefusalOfAsync(misplaced));
        Assert.Contains($"does not fit schema 1 of subject {prefix}shop.Order", await RefusalOfAsync(order[..^1]));
        if (format == SchemaFormat.Protobuf)
        {
            Assert.Contains("t-shop.Other", await RefusalOfAsync(Framed(id, [2, 2]))); // the second message of the same file
        }
    }

    [Fact]
    public async Task G23_A_deleted_version_is_refused_until_it_is_registered_again()
    {
        await CreateAsync(ValueIds);
        (_, byte[] order) = await RegisterAsync("t-value", Definition(SchemaFormat.Avro));
        Assert.Null(await RefusalOfAsync(order));
        await Site.Client.Schemas.DeleteAsync("t-value");
        Assert.Contains("version 1 of subject t-value was deleted", await RefusalOfAsync(order));
        Assert.Equal(Oslo, await Site.RunAsync("consume t --decode"));
        await RegisterAsync("t-value", Definition(SchemaFormat.Avro));
        Assert.Null(await RefusalOfAsync(order));
    }

    /// <summary>The batch has more bad records than one response can list reasons for.</summary>
    [Theory]
    [InlineData(Compression.None)]
    [InlineData(Compression.Zstd)]
    public async Task Only_the_bad_records_of_a_batch_fail_and_each_gets_its_own_reason(Compression compression)
    {
        await CreateAsync(Content);
        await RegisterAsync("t-value", Definition(SchemaFormat.Json));
        await using Producer producer = Site.Client.CreateProducer(new ProducerOptions { Compression = compression });
        string?[] errors = new string?[600];
        for (int i = 0; i < errors.Length; i++)
        {
            var record = new ProducerRecord(Text(i % 3 == 0 ? $$"""{"city":"{{i}}"}""" : $$"""{"city":{{i / 3}}}"""));
            await producer.EnqueueAsync("t", record, (state, in _, error) => errors[(int)state!] = error?.Message, i);
        }

        await producer.FlushAsync();
        int[] good = [.. Enumerable.Range(0, errors.Length).Where(i => i % 3 == 0)];
        Assert.All(good, i => Assert.Null(errors[i]));
        Assert.All(Enumerable.Range(0, errors.Length).Except(good), i => Assert.Contains($"but got {i / 3};", errors[i]));
        Assert.Equal(string.Join(' ', good.Select(i => $$"""{"city":"{{i}}"}""")), await Site.RunAsync("consume t"));
    }

    [Theory]
    [InlineData(SchemaFormat.Json, "TopicNameStrategy", false)]
    [InlineData(SchemaFormat.Avro, "TopicNameStrategy", true)]
    [InlineData(SchemaFormat.Protobuf, "TopicRecordNameStrategy", true)]
    public async Task The_checks_allocate_nothing_even_if_schemas_alternate(SchemaFormat format, string strategy, bool checksContent)
    {
        await CreateAsync(ValueIds, $"schema.content.validation={checksContent}", $"confluent.value.subject.name.strategy={strategy}");
        await Site.Client.Schemas.SetCompatibilityAsync(null, SchemaCompatibility.None);
        using var builder = new BatchBuilder(Limits.BatchBytesMax, CompressionCodec.None);
        foreach (string name in (string[])["Order", "Refund", "Order", "Refund"])
        {
            string subject = strategy == "TopicNameStrategy" ? "t-value" : $"t-shop.{name}";
            (_, byte[] record) = await RegisterAsync(subject, Definition(format, name));
            Assert.True(builder.TryAppend(1, Text("key"), record));
        }

        byte[] batch = builder.Finish().ToArray();
        var broker = Site.Server.Nodes[0].Broker!;
        var topic = broker.Topics.Find("t")!;
        var enforcement = new SchemaEnforcement(broker);
        var rules = new BatchRules(Limits.BatchBytesMax, TimestampType.CreateTime, 0, long.MaxValue);
        long least = long.MaxValue;
        for (int round = 0; round < 5; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.True(BatchValidator.Check(batch, rules with { RecordCheck = enforcement.Of(topic) }, out _) is null);
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        Assert.Equal(0, least);
    }

    [Fact]
    public async Task A_transaction_with_a_bad_record_cannot_commit_and_the_next_one_can()
    {
        await CreateAsync(ValueIds);
        (_, byte[] order) = await RegisterAsync("t-value", Definition(SchemaFormat.Avro));
        await using TransactionalProducer producer = Site.Client.CreateTransactionalProducer("billing-1");
        LogBrokerException refused = await Assert.ThrowsAnyAsync<LogBrokerException>(() => CommitAsync(order, Text("plain"), order));
        Assert.Contains("has no schema id", refused.Message);
        await CommitAsync(order);
        await Site.Server.SettleAsync();
        Assert.Equal(Oslo, await Site.RunAsync("consume t --decode"));

        async Task CommitAsync(params byte[][] values)
        {
            await using var transaction = await producer.BeginAsync();
            foreach (byte[] value in values)
            {
                await transaction.EnqueueAsync("t", new ProducerRecord(value));
            }

            await transaction.CommitAsync();
        }
    }

    [Fact]
    public async Task G26_A_queue_writes_its_dead_letters_to_a_topic_that_would_refuse_them()
    {
        await CreateAsync();
        await Site.RunAsync($"topic create t.dead -p 1 -c {ValueIds}");
        await Site.RunAsync("queue create work -t t");
        await Site.ProduceAsync("t", "bad good");
        await Site.WorkAsync("work", "t");
        Assert.Equal("bad", await Site.RunAsync("consume t.dead"));
        Assert.NotNull(await RefusalOfAsync(new ProducerRecord(Text("bad")), "t.dead"));
    }

    [Fact]
    public async Task A_topic_that_is_created_again_has_only_its_new_settings()
    {
        await CreateAsync(ValueIds);
        (_, byte[] order) = await RegisterAsync("t-value", Definition(SchemaFormat.Avro));
        Assert.Null(await RefusalOfAsync(order[..^1]));
        await Site.RunAsync("topic delete t --yes");
        await CreateAsync(Content);
        Assert.Equal(2, (await Site.TryAsync("produce t", "plain\n")).ExitCode);
        await Site.ProduceAsync("t --schema t-value", Oslo);
        await Site.RunAsync("topic delete t --yes");
        await CreateAsync();
        await Site.ProduceAsync("t", "plain");
    }

    [Fact]
    public async Task A_copy_of_a_topic_does_not_enforce_subjects_that_do_not_exist()
    {
        await CreateAsync(ValueIds, Content);
        Assert.Null(await RefusalOfAsync((await RegisterAsync("t-value", Definition(SchemaFormat.Avro))).Record));
        Assert.Contains("does not enforce schemas", (await Site.TryAsync("topic copy t copy")).MustSucceed().Error);
        Assert.Equal(Oslo, await Site.RunAsync("consume copy --decode"));
    }

    /// <summary>A description lists such keys only while they are set, so the command saw no change and made none.</summary>
    [Theory]
    [InlineData("search.index=true")]
    [InlineData("min.insync.replicas=2")]
    [InlineData("flush.ms=1000")]
    [InlineData(ValueIds)]
    public async Task A_key_that_is_listed_only_while_set_can_be_unset(string setting)
    {
        string key = setting.Split('=')[0];
        await CreateAsync(setting);
        CliRun changed = (await Site.TryAsync($"topic alter t --unset {key} --yes")).MustSucceed();
        Assert.Contains($"- {setting} (topic)", changed.Error);
        Assert.DoesNotContain((await Site.Client.Topics.GetAsync("t")).Config, entry => entry.Key == key);
    }

    /// <summary>confluentinc/schema-registry#1600: valid JSON was refused, and the error did not mention the missing id.</summary>
    [Fact]
    public async Task Valid_JSON_without_a_schema_id_is_refused_and_the_error_suggests_both_fixes()
    {
        await CreateAsync(ValueIds);
        await RegisterAsync("t-value", Definition(SchemaFormat.Json));
        Assert.Matches("has no schema id.*serializer.*schema.content.validation", await RefusalOfAsync(Text(Oslo)));
        await Site.RunAsync($"topic alter t --unset confluent.value.schema.validation --set {Content} --yes");
        Assert.Null(await RefusalOfAsync(Text(Oslo)));
    }

    /// <summary>Aiven-Open/karapace#1261: an id that was cached for one topic passed the check of another.</summary>
    [Fact]
    public async Task An_id_that_one_topic_has_accepted_is_still_refused_by_another()
    {
        await CreateAsync(ValueIds);
        await Site.RunAsync($"topic create u -p 1 -c {ValueIds}");
        (_, byte[] order) = await RegisterAsync("t-value", Definition(SchemaFormat.Avro));
        Assert.Null(await RefusalOfAsync(order));
        Assert.Contains("not registered under subject u-value", await RefusalOfAsync(new ProducerRecord(order), "u"));
    }

    /// <summary>apache/kafka#10445: applications did not learn which records of a batch were invalid, and why.</summary>
    [Fact]
    public async Task A_Kafka_response_has_the_reason_of_each_record()
    {
        await CreateAsync(Content);
        await RegisterAsync("t-value", Definition(SchemaFormat.Json));
        byte[] batch = TestBatches.Keyed(
            [("a", Oslo), ("b", "{}"), ("c", "{}"), ("d", null), ("e", "[]")], codec: CompressionCodec.Lz4);
        var data = new ProduceRequest.PartitionProduceData { Index = 0, Records = new KafkaRecords(new ReadOnlySequence<byte>(batch)) };
        var produce = new ProduceRequest { Acks = -1, TimeoutMs = 30_000, TopicData = [new() { Name = "t", PartitionData = [data] }] };
        await using KafkaConnection kafka = await KafkaConnection.OpenAsync(Site.Server.KafkaServers);
        var refused = (await kafka.RequestAsync<ProduceResponse>(produce, 9)).Responses[0].PartitionResponses[0];

        Assert.Equal(KafkaError.InvalidRecord, (KafkaError)refused.ErrorCode);
        Assert.StartsWith("record 1: the value does not fit version 1 of subject t-value: city:", refused.ErrorMessage);
        Assert.Equal([1, 2, 4], refused.RecordErrors.Select(error => error.BatchIndex));
        Assert.Contains("city: the property is required", refused.RecordErrors[1].BatchIndexErrorMessage);
        Assert.Contains("expected object, but got []", refused.RecordErrors[2].BatchIndexErrorMessage);
        Assert.Equal("", await Site.RunAsync("consume t"));
    }
}
