using System.Net;
using System.Net.Http.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The REST API of the schema registry on a secured broker. <see cref="PermissionsTests"/> covers its gRPC service.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class RegistrySecurityTests(SecuredServer secured)
{
    private string Address => secured.Server.Ready.Fields["registry"];

    [Fact]
    public async Task G15_A_subject_has_the_ACLs_of_its_topic_and_changes_are_audited()
    {
        string user = await secured.UserAsync("baker");
        var secret = new SchemaDefinition(SchemaFormat.Avro, """{"type":"record","name":"Salary","fields":[]}""");
        int id = (await secured.Admin.Schemas.RegisterAsync("salaries-value", secret)).Version.Id;
        using HttpClient http = secured.Http();
        Assert.Equal(HttpStatusCode.Unauthorized, (await SendAsync(http, "GET /subjects")).Status);
        http.DefaultRequestHeaders.Add("Authorization", SecuredServer.Basic(user));

        var body = new { schema = "\"long\"" };
        var withReference = new { body.schema, references = new[] { new { name = "Salary", subject = "salaries-value", version = 1 } } };
        (string Route, object? Body, HttpStatusCode Status)[] requests =
        [
            ("POST /subjects/baker-value/versions", body, HttpStatusCode.OK),
            ("PUT /config/baker-key", new { compatibility = "FULL" }, HttpStatusCode.OK),
            ($"GET /schemas/ids/{id}", null, HttpStatusCode.Forbidden),
            ($"GET /schemas/ids/{id}/schema", null, HttpStatusCode.Forbidden),
            ("POST /subjects/baker-other/versions", body, HttpStatusCode.Forbidden),
            ("POST /subjects/baker-key/versions", withReference, HttpStatusCode.Forbidden),
            ("GET /subjects/salaries-value/versions/1", null, HttpStatusCode.Forbidden),
            ("GET /subjects/absent-value/versions/1", null, HttpStatusCode.Forbidden),
            ("DELETE /subjects/salaries-value", null, HttpStatusCode.Forbidden),
            ("PUT /config", new { compatibility = "NONE" }, HttpStatusCode.Forbidden),
            ("PUT /mode/baker-key", new { mode = "IMPORT" }, HttpStatusCode.OK),
            ("POST /subjects/baker-key/versions", new { body.schema, id = 5000 }, HttpStatusCode.Forbidden),
        ];
        foreach ((string route, object? content, HttpStatusCode status) in requests)
        {
            Assert.Equal((route, status), (route, (await SendAsync(http, route, content)).Status));
        }

        foreach (string list in (string[])["/subjects", "/schemas", $"/schemas/ids/{id}/subjects", $"/schemas/ids/{id}/versions"])
        {
            Assert.DoesNotContain("salaries", await http.GetStringAsync($"https://{Address}{list}"), StringComparison.Ordinal);
        }

        string audit = await File.ReadAllTextAsync(secured.AuditFile);
        Assert.All(
            ["registered subject baker-value, version 1, with id", "configured subject baker-key: compatibility=FULL", "Delete topic"],
            line => Assert.Contains(line, audit, StringComparison.Ordinal));
    }

    [Fact]
    public async Task G15_A_schema_is_served_with_its_references_to_those_who_may_describe_one_of_its_subjects()
    {
        static SchemaDefinition Avro(string name, string type) =>
            new(SchemaFormat.Avro, $$"""{"type":"record","name":"{{name}}","fields":[{"name":"bonus","type":"{{type}}"}]}""");

        string user = await secured.UserAsync("brewer");
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, SecuredServer.Password));
        SchemasAdmin registry = secured.Admin.Schemas;
        await registry.RegisterAsync("hr.Amount", Avro("Amount", "int"));
        SchemaDefinition pay = new(SchemaFormat.Avro, Avro("Pay", "Amount").Text, [new("Amount", "hr.Amount", 1)]);
        int id = (await registry.RegisterAsync("payroll-value", pay)).Version.Id;
        Guid guid = (await registry.GetAsync(id)).Schema.Guid;

        var denial = await Assert.ThrowsAnyAsync<LogBrokerException>(() => client.Schemas.GetAsync(id));
        Assert.Contains("Describe on the topic that the record was first written to", denial.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("payroll", denial.Message, StringComparison.Ordinal);
        denial = await Assert.ThrowsAnyAsync<LogBrokerException>(() => client.Schemas.GetByGuidAsync(guid));
        Assert.Equal(ErrorCode.NotAuthorized, denial.Reason);

        // The node has the schema in its cache after the first read, and must not use it for the second user.
        await using (Producer producer = client.CreateProducer())
        {
            await producer.ProduceAsync(user, new ProducerRecord(new byte[] { 0, 0, 0, (byte)(id >> 8), (byte)id, 42 }));
        }

        string records = $"/v1/topics/{user}/records?decode=true";
        using HttpClient admin = secured.Http(secured.Authority.Issue("admin")), own = secured.Http(secured.Authority.Issue(user));
        Assert.Contains("bonus", await admin.GetStringAsync(records), StringComparison.Ordinal);
        string undecoded = await own.GetStringAsync(records);
        Assert.Equal((false, true), (undecoded.Contains("bonus"), undecoded.Contains("no permission to Describe a subject of schema")));

        await registry.RegisterAsync("brewer-value", pay);
        await registry.DeleteAsync("brewer-value");
        Assert.Single((await client.Schemas.GetAsync(id)).Dependencies);
    }

    [Fact]
    public async Task A_caller_without_the_permission_neither_learns_a_topics_schema_nor_switches_its_enforcement_off()
    {
        const string Key = "confluent.value.schema.validation";
        string user = await secured.UserAsync("miller");
        await using LogBrokerClient client = secured.Client(Credentials.Password(user, SecuredServer.Password));
        await secured.Admin.Topics.CreateAsync("wages", topic => topic.Config[Key] = "true");
        await using Producer producer = client.CreateProducer();
        var plain = new ProducerRecord("plain"u8.ToArray());
        var write = await Assert.ThrowsAnyAsync<LogBrokerException>(async () => await producer.ProduceAsync("wages", plain));
        var change = await Assert.ThrowsAnyAsync<LogBrokerException>(
            () => client.Topics.UpdateAsync("wages", new Dictionary<string, string> { [Key] = "false" }));
        Assert.Equal((ErrorCode.NotAuthorized, ErrorCode.NotAuthorized), (write.Reason, change.Reason));
        Assert.DoesNotContain("wages-value", write.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_authenticates_and_plaintext_gets_a_hint()
    {
        using HttpClient admin = secured.Http(secured.Authority.Issue("admin"));
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(admin, "GET /config")).Status);
        using HttpResponseMessage plain = await admin.GetAsync($"http://{Address}/config");
        Assert.Equal("This port needs https://\n", await plain.Content.ReadAsStringAsync());
    }

    private async Task<(HttpStatusCode Status, string Text)> SendAsync(HttpClient http, string route, object? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(route.Split(' ')[0]), $"https://{Address}{route.Split(' ')[1]}");
        request.Content = body is null ? null : JsonContent.Create(body);
        using HttpResponseMessage response = await http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
