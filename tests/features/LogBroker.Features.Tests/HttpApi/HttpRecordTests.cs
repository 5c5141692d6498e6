using System.Text.Json;
using LogBroker.Client;
using LogBroker.HttpApi;

namespace LogBroker.Features.Tests;

/// <summary>Writes, ranges and tables over HTTP.</summary>
[Collection(ServerDefinition.Name)]
public sealed class HttpRecordTests(ServerFixture fixture) : HttpScenario(fixture)
{
    private const string Order = """{"type":"record","name":"Order","fields":[{"name":"total","type":"long"}]}""";

    [Fact]
    public async Task Records_are_written_in_order_and_read_as_the_command_line_prints_them()
    {
        string topic = await TopicAsync();
        HttpResult written = await Http.PostAsync($"topics/{topic}/records", """
            {"key": "k", "value": {"total": 120}, "headers": [{"key": "type", "value": "Rückgabe"}], "timestampMs": 1771027200000}
            {"key": "k", "value": null}
            {
              "value": ""
            }{"keyBase64": "/wA=", "valueBase64": "gAE="}
            """);

        JsonElement results = written.Ok().Json.GetProperty("records");
        Assert.Equal([0, 1, 2, 3], results.EnumerateArray().Select(r => r.GetProperty("offset").GetInt32()));
        HttpResult read = (await Http.GetAsync($"topics/{topic}/records")).Ok();
        Assert.Equal((await CliRun.Of("consume", topic, "-o", "jsonl", "-s", Server.GrpcAddress)).MustSucceed().Output, read.Body);
        Assert.Equal("""{"total": 120}""", read.Lines[0].GetProperty("value").GetString());
        Assert.Equal(JsonValueKind.Null, read.Lines[1].GetProperty("value").ValueKind);
        Assert.Equal("", read.Lines[2].GetProperty("value").GetString());
        Assert.Equal([0x80, 1], read.Lines[3].GetProperty("valueBase64").GetBytesFromBase64());

        string copy = await TopicAsync();
        (await Http.PostAsync($"topics/{copy}/records", read.Body)).Ok();
        Assert.Equal(read.Body.Replace(topic, copy), (await Http.GetAsync($"topics/{copy}/records")).Body);
    }

    [Fact]
    public async Task An_array_is_written_as_its_objects()
    {
        string topic = await TopicAsync();
        (await Http.PostAsync($"topics/{topic}/records", """ [{"value": "a"}, {"key": "k", "value": "b"}] """)).Ok();
        Assert.Equal("a b", (await Http.GetAsync($"topics/{topic}/records")).Values);
    }

    [Fact]
    public async Task A_raw_body_is_the_value_byte_for_byte()
    {
        string topic = await TopicAsync(partitions: 3);
        byte[] bytes = [.. Enumerable.Range(0, 256).Select(i => (byte)i)];
        string raw = $"topics/{topic}/records/raw?partition=2";
        (await Http.PostAsync(raw + "&key=a%2Fb&header=x:1:2&header=x:", new ByteArrayContent(bytes))).Ok();
        (await Http.PostAsync(raw)).Ok();

        List<ConsumedRecord> records = await Client.ReadAsync(topic, Position.Start, Position.End, [2]).Select(r => r.Copy()).ToListAsync();
        Assert.Equal(bytes, records[0].Value!.Value.ToArray());
        Assert.Equal("a/b"u8.ToArray(), records[0].Key!.Value.ToArray());
        Assert.Equal([3, 0], records[0].Headers.Select(header => header.Value!.Value.Length));
        Assert.True(records[1] is { Key: null, Value.Length: 0 });
    }

    [Theory]
    [InlineData("from=-2", "c d")]
    [InlineData("from=+3", "d")]
    [InlineData("from=1&until=3", "b c")]
    [InlineData("limit=1&partition=0", "a")]
    [InlineData("from=2020-01-01T08:30:00+02:00", "a b c d")]
    [InlineData("from=2020-01-01 08:30", "a b c d")]
    [InlineData("from=end", "")]
    [InlineData("filter=value = b or value = d&limit=2", "b d")]
    public async Task A_range_accepts_the_same_positions_as_the_command_line(string query, string values)
    {
        string topic = await TopicAsync();
        await Http.WriteAsync(topic, "a b c d");
        Assert.Equal(values, (await Http.GetAsync($"topics/{topic}/records?{query}")).Values);
    }

    [Theory]
    [InlineData("", "{\"value\":1}\n{\"vaule\":2}", 400, "record 2 is not valid: unknown field 'vaule'; did you mean 'value'?")]
    [InlineData("", "{\"value\":1}\n{\"value\":", 400, "record 2 is not valid")]
    [InlineData("", "[{\"value\":1},2]", 400, "records/raw")]
    [InlineData("", "[{\"value\":1},", 400, "the array is not valid JSON at record 2")]
    [InlineData("", "[{\"value\":1}] {\"value\":2}", 400, "the array is not valid JSON at record 2")]
    [InlineData("", "[]", 400, "the body is empty")]
    [InlineData("", "hello", 400, "record 1 is not valid")]
    [InlineData("", "{\"valueBase64\":\"?\"}", 400, "record 1 is not valid")]
    [InlineData("", "{\"valueSchemaId\":1,\"value\":1}", 400, "add schema=SUBJECT")]
    [InlineData("", " \n", 400, "EMPTY_BATCH")]
    [InlineData("?keepPartitions", "{\"value\":1}{\"partition\":1,\"value\":2}", 404, "has no partition 1")]
    [InlineData("?keepPartitions", "{\"value\":1}{\"partition\":-1,\"value\":2}", 404, "has no partition -1")]
    [InlineData("?key=k", "{}", 400, "unknown parameter")]
    [InlineData("?partition=0&partition=0", "{}", 400, "give it once")]
    [InlineData("?schema=missing", "{}", 404, "UNKNOWN_SUBJECT")]
    [InlineData("?message=M", "{}", 400, "need the parameter schema")]
    [InlineData("/raw?header=x", "v", 400, "NAME:VALUE")]
    [InlineData("/raw?keyBase64=*", "v", 400, "must be Base64")]
    public async Task Bad_input_returns_an_error_and_writes_nothing(string rest, string body, int status, string text)
    {
        string topic = await TopicAsync();
        HttpResult refused = await Http.PostAsync($"topics/{topic}/records{rest}", body);

        refused.Fails(status, text);
        Assert.Equal("none", refused["written"]);
        Assert.Equal("", (await Http.GetAsync($"topics/{topic}/records")).Values);
    }

    [Theory]
    [InlineData("topics/missing/records", 404, "UNKNOWN_TOPIC_OR_PARTITION")]
    [InlineData("topics/missing/events", 404, "UNKNOWN_TOPIC_OR_PARTITION")]
    [InlineData("topics/a%20b/records", 400, "INVALID_TOPIC")]
    [InlineData("topics/T/records?from=yesterday", 400, "is not a position")]
    [InlineData("topics/T/records?from=5", 400, "OFFSET_OUT_OF_RANGE")]
    [InlineData("topics/T/records?partition=0,x", 400, "whole numbers")]
    [InlineData("topics/T/records?decode=yes", 400, "true or false")]
    [InlineData("topics/T/events?lastEventId=tank", 400, "such as 0:17")]
    [InlineData("topics/T/events?lastEventId=7:0", 404, "has no partition 7")]
    [InlineData("topics/T/events?filter=value.total>", 400, "INVALID_ARGUMENT")]
    [InlineData("tables/T?key=k", 400, "NOT_A_TABLE")]
    [InlineData("tables/T", 400, "key is missing")]
    [InlineData("queues/q/jobs", 405, "only POST")]
    [InlineData("topics", 404, "openapi.json")]
    public async Task An_invalid_read_returns_the_matching_HTTP_status(string path, int status, string text) =>
        (await Http.GetAsync(path.Replace("/T", "/" + await TopicAsync()))).Fails(status, text);

    [Fact]
    public async Task Only_the_refused_record_fails_and_the_error_has_the_offsets_of_the_others()
    {
        string topic = await TopicAsync(1, "cleanup.policy=compact");
        HttpResult result = await Http.PostAsync(
            $"topics/{topic}/records", """{"key":"a","value":"1"}{"value":"2"}{"key":"c","value":"3"}""");

        result.Fails(400, "1 of 3 records failed, first record 2");
        Assert.Equal("some", result["written"]);
        Assert.Equal(1, result.Json.GetProperty("records")[2].GetProperty("offset").GetInt32());
        Assert.Equal("1 3", (await Http.GetAsync($"topics/{topic}/records")).Values);
    }

    [Fact]
    public async Task A_topic_that_is_created_again_is_written_at_once()
    {
        string topic = await TopicAsync(partitions: 2);
        await Http.WriteAsync(topic, "old", "?partition=0");
        await Client.Topics.DeleteAsync(topic);
        Assert.Equal("none", (await Http.PostAsync($"topics/{topic}/records", "{}"))["written"]);
        await Client.Topics.CreateAsync(topic, spec => spec.Partitions = 1);

        await Http.WriteAsync(topic, "new");
        Assert.Equal("new", (await Http.GetAsync($"topics/{topic}/records")).Values);
    }

    [Fact]
    public async Task A_partition_that_was_just_added_is_written_and_read_at_once()
    {
        string topic = await TopicAsync();
        for (int added = 1; added <= 3; added++)
        {
            await Http.WriteAsync(topic, "old", "?partition=0");
            await Client.Topics.AddPartitionsAsync(topic, added + 1);

            await Http.WriteAsync(topic, "new", $"?partition={added}");
            Assert.Equal("new", (await Http.GetAsync($"topics/{topic}/records?partition={added}&limit=1")).Values);
        }
    }

    [Fact]
    public async Task A_key_is_placed_by_the_partitions_that_the_topic_has_now()
    {
        string topic = await TopicAsync();
        string twin = await TopicAsync(partitions: 7);
        async Task<string> PlaceAsync(string name) => string.Join(' ', (await Http.PostAsync(
                $"topics/{name}/records", """{"key":"a","value":1}{"key":"b","value":1}{"key":"c","value":1}"""))
            .Ok().Json.GetProperty("records").EnumerateArray().Select(record => record.GetProperty("partition")));
        Assert.Equal("0 0 0", await PlaceAsync(topic));
        string ofSeven = await PlaceAsync(twin);
        Assert.NotEqual("0 0 0", ofSeven);

        await Client.Topics.AddPartitionsAsync(topic, 7);
        Assert.Equal(ofSeven, await PlaceAsync(topic));

        await Client.Topics.DeleteAsync(topic);
        await Client.Topics.CreateAsync(topic, spec => spec.Partitions = 1);
        Assert.Equal("0 0 0", await PlaceAsync(topic));

        await Client.Topics.DeleteAsync(topic);
        await Client.Topics.CreateAsync(topic, spec => spec.Partitions = 1);
        await Http.WriteAsync(topic, "new");
        Assert.Equal("new", (await Http.GetAsync($"topics/{topic}/records")).Values);

        await Client.Topics.DeleteAsync(topic);
        (await Http.PostAsync($"topics/{topic}/records/raw", "v")).Fails(404, "does not exist");
    }

    [Fact]
    public async Task A_size_limit_that_was_just_raised_applies_at_once()
    {
        string topic = await TopicAsync(1, "max.message.bytes=2000");
        string large = new('x', 5_000);
        await Http.WriteAsync(topic, "small");
        Assert.Equal("none", (await Http.PostAsync($"topics/{topic}/records/raw", large))["written"]);

        await Client.Topics.UpdateAsync(topic, new Dictionary<string, string> { ["max.message.bytes"] = "10000" });
        (await Http.PostAsync($"topics/{topic}/records/raw", large)).Ok();
    }

    [Fact]
    public async Task A_key_reflects_each_acknowledged_write_and_only_a_read_by_key_builds_a_table()
    {
        string topic = await TopicAsync(1, "cleanup.policy=compact");
        string unread = await TopicAsync(1, "cleanup.policy=compact");
        (await Http.PostAsync($"topics/{unread}/records/raw?key=k", "v")).Ok();
        Assert.Equal("v", (await Http.GetAsync($"topics/{unread}/records?limit=1")).Values);
        await using var producer = Client.CreateProducer<string, string>(topic);
        for (int i = 0; i < 50; i++)
        {
            await producer.ProduceAsync("k", $"{i}");
            Assert.Equal($"{i}", (await Http.GetAsync($"tables/{topic}?key=k")).Values);
        }

        string tables = "";
        await Wait.UntilAsync(async () =>
        {
            string[] metrics = (await Http.GetAsync("/metrics")).Body.Split('\n');
            tables = string.Concat(metrics.Where(line => line.StartsWith("logbroker_table_entries", StringComparison.Ordinal)));
            return tables.Contains(topic, StringComparison.Ordinal);
        });
        Assert.DoesNotContain(unread, tables);
    }

    [Fact]
    public async Task A_small_limit_is_reached_across_fetches_and_partitions()
    {
        string topic = await TopicAsync(partitions: 2);
        for (int i = 0; i < 6; i++)
        {
            await Http.WriteAsync(topic, new string('x', 100_000), $"?partition={i % 2}");
        }

        Assert.Equal(5, (await Http.GetAsync($"topics/{topic}/records?limit=5")).Ok().Lines.Length);
        JsonElement[] all = (await Http.GetAsync($"topics/{topic}/records?limit=7")).Ok().Lines;
        Assert.Equal(
            ["0/0", "0/1", "0/2", "1/0", "1/1", "1/2"], all.Select(r => $"{r.GetProperty("partition")}/{r.GetProperty("offset")}").Order());
    }

    [Fact]
    public async Task Only_committed_records_are_read()
    {
        string topic = await TopicAsync();
        using HttpCaller.EventReader events = await Http.FollowAsync($"topics/{topic}/events");
        await using TransactionalProducer producer = Client.CreateTransactionalProducer(topic);
        foreach (string value in (string[])["aborted", "committed", "open"])
        {
            var transaction = await producer.BeginAsync();
            await transaction.EnqueueAsync(topic, "k", value);
            await transaction.FlushAsync();
            if (value != "open")
            {
                await (value == "aborted" ? transaction.AbortAsync() : transaction.CommitAsync());
            }
        }

        Assert.Equal("committed", await events.ValuesAsync(1));
        Assert.Equal("committed", (await Http.GetAsync($"topics/{topic}/records")).Values);
        Assert.Equal("committed", (await Http.GetAsync($"topics/{topic}/records?limit=2")).Values);
    }

    [Fact]
    public async Task A_key_has_its_newest_value_until_its_tombstone()
    {
        string topic = await TopicAsync(3, "cleanup.policy=compact");
        (await Http.PostAsync($"topics/{topic}/records", """{"key":"a/b","value":"1"}{"key":"a/b","value":"2"}""")).Ok();
        Assert.Equal("2", (await Http.GetAsync($"tables/{topic}?key=a/b")).Values);

        (await Http.PostAsync($"topics/{topic}/records", """{"key":"a/b","value":null}""")).Ok();
        (await Http.GetAsync($"tables/{topic}?key=a/b")).Fails(404, "UNKNOWN_KEY");
    }

    /// <summary>confluentinc/kafka-rest#118: a record with an Avro key of the type string got the status 500.</summary>
    [Fact]
    public async Task Keys_and_values_are_encoded_by_their_subjects_and_decoded_on_request()
    {
        string topic = await TopicAsync(1, "cleanup.policy=compact");
        await RegisterAsync(topic + "-key", "\"string\"");
        await RegisterAsync(topic + "-value", Order);
        string path = $"topics/{topic}/records?schema={topic}-value&keySchema={topic}-key";

        (await Http.PostAsync(path, """{"key":"a","value":{"total":1}}{"key":"b","value":{"total":"x"}}"""))
            .Fails(400, "record 2 does not fit");
        (await Http.PostAsync(path, """{"key":"k","value":{"total":9007199254740993}}{"key":"gone","value":null}""")).Ok();
        HttpResult found = (await Http.GetAsync($"tables/{topic}?key=k&keySchema={topic}-key&decode")).Ok();
        Assert.Equal(("0", "k", """{"total":9007199254740993}"""), (found["offset"], found["key"], found["value"]));
        Assert.Equal(0, (await Http.GetAsync($"topics/{topic}/records")).Lines[0].GetProperty("valueBase64").GetBytesFromBase64()[0]);
    }

    [Fact]
    public async Task A_topic_that_enforces_its_schema_takes_only_encoded_records_and_filters_see_their_fields()
    {
        string topic = await TopicAsync(1, "confluent.value.schema.validation=true");
        await RegisterAsync(topic + "-value", Order);
        const string Body = """{"value":{"total":5}}{"value":{"total":120}}""";

        HttpResult refused = await Http.PostAsync($"topics/{topic}/records", Body);
        refused.Fails(400, topic + "-value");
        Assert.Equal("none", refused["written"]);
        (await Http.PostAsync($"topics/{topic}/records?schema={topic}-value", Body)).Ok();
        Assert.Equal("""{"total":120}""", (await Http.GetAsync($"topics/{topic}/records?decode&filter=value.total>100")).Values);
    }

    /// <summary>strimzi/strimzi-kafka-bridge#373: one malformed record failed the read of all ten.</summary>
    [Fact]
    public async Task A_record_that_cannot_be_decoded_keeps_its_bytes_and_the_others_are_read()
    {
        string topic = await TopicAsync();
        await RegisterAsync(topic, Order);
        (await Http.PostAsync($"topics/{topic}/records/raw", """{"total":""")).Ok();
        (await Http.PostAsync($"topics/{topic}/records/raw", new ByteArrayContent([0, 0, 0x7F, 0, 0, 0xFF]))).Ok();
        (await Http.PostAsync($"topics/{topic}/records/raw?schema={topic}", """{"total":3}""")).Ok();

        JsonElement[] lines = (await Http.GetAsync($"topics/{topic}/records?decode")).Ok().Lines;
        Assert.Equal("""{"total":""", lines[0].GetProperty("value").GetString());
        Assert.Contains("has no schema", lines[1].GetProperty("valueError").GetString());
        Assert.Equal(3, lines[2].GetProperty("value").GetProperty("total").GetInt32());
    }

    /// <summary>strimzi/strimzi-kafka-bridge#539: a string reached Kafka's consumers with quotes around it.</summary>
    [Fact]
    public async Task A_string_is_stored_without_its_quotes()
    {
        string topic = await TopicAsync();
        await Http.WriteAsync(topic, "value");
        Assert.Equal("value", (await Client.ReadAsync<string?, string>(topic, Position.Start).FirstAsync()).Value);
    }

    [Fact]
    public async Task A_raw_write_keeps_the_named_headers_and_never_credentials()
    {
        string topic = await TopicAsync();
        Http.With("X-Event", "push").With("X-Signature", "sha256=5f").With("Cookie", "id=1");
        (await Http.PostAsync($"topics/{topic}/records/raw?keepHeaders=x-event,cookie")).Fails(400, "credentials are never stored");
        (await Http.PostAsync($"topics/{topic}/records/raw?keepHeaders=x-event,X-Missing,X-Signature")).Ok();
        Assert.Equal(
            """[{"key":"x-event","value":"push"},{"key":"X-Signature","value":"sha256=5f"}]""",
            (await Http.GetAsync($"topics/{topic}/records"))["headers"]);
    }

    [HeavyFact]
    public async Task A_batch_whose_patterns_take_too_long_is_refused_without_checking_all()
    {
        string topic = await TopicAsync(1, "schema.content.validation=true");
        await Client.Schemas.RegisterAsync(topic + "-value", new(Protocol.SchemaFormat.Json, """{"items":{"pattern":"^(?!X)(a+ ?)*$"}}"""));
        string body = string.Concat(Enumerable.Repeat($$"""{"value":["{{new string('a', 60)}}."]}""", 1_000));
        HttpResult refused = await Http.PostAsync($"topics/{topic}/records", body);
        Assert.Equal("none", refused["written"]);
        Assert.Contains("for its batch", refused.Body);
    }

    [Fact]
    public async Task The_OpenAPI_document_has_exactly_the_routes_and_their_parameters()
    {
        JsonElement document = (await Http.GetAsync("openapi.json")).Ok().Json;
        JsonElement Resolve(string reference) => reference.Split('/').Skip(1).Aggregate(document, (at, name) => at.GetProperty(name));
        List<string> described = [];
        foreach (JsonProperty path in document.GetProperty("paths").EnumerateObject())
        {
            foreach (JsonProperty operation in path.Value.EnumerateObject())
            {
                ILookup<string, string> names = operation.Value.GetProperty("parameters").EnumerateArray()
                    .Select(parameter => Resolve(parameter.GetProperty("$ref").GetString()!))
                    .ToLookup(p => p.GetProperty("in").GetString()!, p => p.GetProperty("name").GetString()!);
                Assert.Equal(path.Name.Split('/').Where(part => part.StartsWith('{')), names["path"].Select(name => $"{{{name}}}"));
                described.Add($"{operation.Name.ToUpperInvariant()} {path.Name} {string.Join(' ', names["query"].Order())}");
            }
        }

        Assert.Equal(
            HttpApiApplication.Routes.Select(route => $"{route.Method} {route.Path} {string.Join(' ', route.Parameters.Order())}").Order(),
            described.Order());
        Assert.All(document.GetRawText().Split('"').Where(text => text.StartsWith("#/", StringComparison.Ordinal)), text => Resolve(text));
    }
}
