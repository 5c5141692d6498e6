using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.Protocol;
using static LogBroker.EndToEnd.Tests.LinkedResources;
using Wire = LogBroker.Protocol.V1;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// Permissions and schemas where features meet, after each event: a user reaches nothing through a queue, group, transaction or subject
/// that it could not reach directly. Each test has a broker of its own.
/// </summary>
public sealed class LinkedResourceTests : IAsyncLifetime
{
    private const sbyte GroupResource = 32;

    private readonly SecuredServer _secured = new();

    private LogBrokerClient Admin => _secured.Admin;

    public ValueTask InitializeAsync() => _secured.InitializeAsync();

    public ValueTask DisposeAsync() => _secured.DisposeAsync();

    [Fact]
    public Task Hidden_resources_stay_hidden_and_schemas_stay_usable() =>
        Hidden_resources_stay_hidden_and_schemas_stay_usable_after_each_event("nothing");

    [HeavyTheory]
    [InlineData("topics created again")]
    [InlineData("kill")]
    [InlineData("full disk")]
    public async Task Hidden_resources_stay_hidden_and_schemas_stay_usable_after_each_event(string happening)
    {
        var resources = new LinkedResources(_secured);
        await resources.CreateAsync();
        await (happening switch
        {
            "topics created again" => resources.RecreateTopicsAsync(),
            "kill" => _secured.RestartAsync(),
            "full disk" => _secured.RestartAsync("--storage:diskheadroom", "1000000GiB"),
            _ => Task.CompletedTask,
        });

        await AssertSchemasWorkAsync(resources.SchemaId, hasDeadLetters: happening != "topics created again");
        await AssertNoRecordsCanBeDivertedAsync();
        await AssertNoResponseNamesAHiddenResourceAsync();
    }

    private static IncrementalAlterConfigsRequest SetOnQueue(string key, string value) => new()
    {
        Resources = [new() { ResourceType = GroupResource, ResourceName = Queue, Configs = [new() { Name = key, Value = value }] }],
    };

    private async Task AssertSchemasWorkAsync(int schemaId, bool hasDeadLetters)
    {
        await using LogBrokerClient user = _secured.Client(Credentials.Password(User, SecuredServer.Password));
        var query = new SearchQuery { Where = ["value.count = 21"], Decode = true };
        Assert.Single(await user.SearchAsync(Topic, query).ToListAsync());
        if (hasDeadLetters)
        {
            Assert.Equal(2, await Admin.SearchAsync(HiddenDeadLetters, query).CountAsync());
        }

        Assert.Equal(schemaId, (await user.Schemas.GetVersionAsync(Topic + "-value")).Version.Id);
        var next = new SchemaDefinition(SchemaFormat.Avro, "\"long\"");
        Assert.Equal(schemaId + 1, (await user.Schemas.RegisterAsync(Topic + "-key", next)).Version.Id);
        var incompatible = await Assert.ThrowsAsync<LogBrokerException>(() => user.Schemas.RegisterAsync(Topic + "-value", next));
        Assert.Equal(ErrorCode.IncompatibleSchema, incompatible.Reason);
        var denied = await Assert.ThrowsAsync<LogBrokerException>(() => user.Schemas.RegisterAsync(HiddenTopic + "-key", next));
        Assert.Equal(ErrorCode.NotAuthorized, denied.Reason);
    }

    /// <summary>Each request would write the user's records to a hidden topic, or hidden records to the user's topic.</summary>
    private async Task AssertNoRecordsCanBeDivertedAsync()
    {
        const string Copies = "errors.deadletterqueue.copy.record.enable";
        await using var user = new AnyCaller(_secured, User);
        Task<CallOutcome> Update(Wire.UpdateQueueRequest request) => user.CallAsync(Call.MethodOf("UpdateQueue"), request);
        var heartbeat = new ShareGroupHeartbeatRequest { GroupId = Queue, MemberId = "member", SubscribedTopicNames = [OtherTopic] };
        var reset = new AlterShareGroupOffsetsRequest
        {
            GroupId = Queue,
            Topics = [new() { TopicName = OtherTopic, Partitions = [new()] }],
        };
        var creation = new Wire.CreateQueueRequest
        {
            Queue = "own-new",
            Topics = { OtherTopic },
            Settings = { [QueueSetting.DeadLetterTopic] = "foreign" },
        };
        (string What, Func<Task<CallOutcome>> Make)[] requests =
        [
            ("add a topic", () => Update(new() { Queue = Queue, AddTopics = { OtherTopic } })),
            ("add a topic, dry run", () => Update(new() { Queue = Queue, AddTopics = { OtherTopic }, ValidateOnly = true })),
            ("subscribe", () => user.RequestAsync(KafkaApi.ShareGroupHeartbeat, heartbeat, 1)),
            ("set offsets", () => user.RequestAsync(KafkaApi.AlterShareGroupOffsets, reset, 0)),
            ("create", () => user.CallAsync(Call.MethodOf("CreateQueue"), creation)),
            ("redirect", () => Update(new() { Queue = Queue, Set = { [QueueSetting.DeadLetterTopic] = OtherTopic } })),
            ("copy", () => Update(new() { Queue = Queue, Set = { [Copies] = "false" } })),
            ("redirect by Kafka", () =>
                user.RequestAsync(KafkaApi.IncrementalAlterConfigs, SetOnQueue(QueueSetting.DeadLetterTopic, OtherTopic), 1)),
            ("copy by Kafka", () => user.RequestAsync(KafkaApi.IncrementalAlterConfigs, SetOnQueue(Copies, "false"), 1)),
        ];
        var wrong = new List<string>();
        foreach ((string what, Func<Task<CallOutcome>> make) in requests)
        {
            CallOutcome outcome = await make();
            if (!outcome.IsRefused || outcome.Text.Contains("covert", StringComparison.Ordinal))
            {
                wrong.Add($"{what}: {outcome}");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        QueueDefinition queue = await Admin.Queues.GetAsync(Queue);
        Assert.Equal([HiddenTopic, Topic], queue.Topics.Order());
        Assert.Equal(HiddenDeadLetters, queue.DeadLetterTopic);
    }

    /// <summary>Makes every call about each of the user's resources, and every list. Calls that end a transaction come last.</summary>
    private async Task AssertNoResponseNamesAHiddenResourceAsync()
    {
        await using var user = new AnyCaller(_secured, User);
        await using var admin = new AnyCaller(_secured, "admin");
        await Wait.UntilAsync(async () => (await admin.GetAsync("/metrics")).Text.Contains("queue=\"covert-queue\""));
        await Wait.UntilAsync(async () => (await admin.GetAsync("/metrics")).Text.Contains("group=\"covert-group\""));
        var topicId = Guid.Parse((await Admin.Topics.GetAsync(Topic)).TopicId);
        Call[] calls = [.. Lists(), .. await Call.AllAsync(_secured)];
        var leaks = new HashSet<string>();
        foreach (Call call in calls.Where(call => !call.Name.Contains("Delete", StringComparison.Ordinal)).OrderBy(EndsTransactions))
        {
            foreach (string name in (string[])[Queue, Group, TransactionalId])
            {
                string text = (await call.Make(user, new SampleRequests(Topic, name, topicId))).Text;
                int at = text.IndexOf("covert", StringComparison.Ordinal);
                if (at >= 0)
                {
                    leaks.Add($"{call.Name} about {name}: {text[Math.Max(0, at - 80)..(at + "covert".Length)]}");
                }
            }
        }

        Assert.True(leaks.Count == 0, string.Join('\n', leaks));
    }

    private static bool EndsTransactions(Call call) => call.Name is "Transactions/Init" or "Transactions/Abort";

    /// <summary>Requests that name no topic, and so are about all.</summary>
    private static IEnumerable<Call> Lists()
    {
        static Call Grpc(string method, Func<string, Google.Protobuf.IMessage> request) =>
            new(method, (caller, samples) => caller.CallAsync(Call.MethodOf(method), request(samples.Group)));
        static Call Kafka(KafkaApi api, short version, Func<string, IKafkaMessage> request) =>
            new($"{api}", (caller, samples) => caller.RequestAsync(api, request(samples.Group), version));

        yield return Grpc("ListQueues", _ => new Wire.ListQueuesRequest { WithDescriptions = true });
        yield return Grpc("FetchCommitted", name => new Wire.FetchCommittedRequest { Group = name });
        yield return Grpc("ListSubjects", _ => new Wire.ListSubjectsRequest());
        yield return Grpc("GetArchiveStatus", _ => new Wire.GetArchiveStatusRequest());
        yield return Grpc("GetMetadata", _ => new Wire.GetMetadataRequest());
        foreach (Wire.SampleKind kind in Enum.GetValues<Wire.SampleKind>())
        {
            yield return Grpc("ListLatestSamples", _ => new Wire.ListLatestSamplesRequest { Kind = kind });
        }

        yield return Kafka(KafkaApi.OffsetFetch, 7, name => new OffsetFetchRequest { GroupId = name });
        yield return Kafka(KafkaApi.ListTransactions, 0, _ => new ListTransactionsRequest());
        yield return Kafka(KafkaApi.ListGroups, 5, _ => new ListGroupsRequest());
        yield return Kafka(KafkaApi.ListConfigResources, 1, _ => new ListConfigResourcesRequest());
        yield return Kafka(
            KafkaApi.DescribeShareGroupOffsets, 0, name => new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = name }] });
        yield return Kafka(KafkaApi.DescribeConfigs, 4, name => new DescribeConfigsRequest
        {
            IncludeSynonyms = true,
            Resources = [new() { ResourceType = GroupResource, ResourceName = name }],
        });
    }
}
