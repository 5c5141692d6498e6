using System.Text;
using System.Text.Json.Nodes;
using static LogBroker.Features.Tests.Registry.RestClient;

namespace LogBroker.Features.Tests.Registry;

/// <summary>The routes and error codes of Confluent's REST API.</summary>
public sealed class RestApiTests : OneRegistry
{
    private static readonly string First = Record("Order", "id:long");
    private static readonly string Second = Record("Order", "id:long", "count:int=0");
    private static readonly string Breaking = Record("Order", "id:long", "city:string");

    [Fact]
    public async Task G2_A_schema_has_one_id_in_all_subjects_and_every_route_finds_it()
    {
        Assert.Equal((1, 1), await Rest.RegisterAsync("a-value", First));
        Assert.Equal((2, 2), await Rest.RegisterAsync("a-value", Second));
        Assert.Equal((1, 1), await Rest.RegisterAsync("a-value", "\ufeff" + First.Replace(",", " ,\r\n")));
        Assert.Equal((2, 1), await Rest.RegisterAsync("dir/b%2F ü", Second));

        JsonNode latest = await Rest.SendAsync("GET /subjects/a-value/versions/latest");
        Assert.Equal((2, 2, Second), ((int)latest["id"]!, (int)latest["version"]!, (string)latest["schema"]!));
        Assert.Equal(latest.ToJsonString(), (await Rest.SendAsync("GET /subjects/a-value/versions/-1/?unknown=1")).ToJsonString());
        Assert.Equal(latest.ToJsonString(), (await Rest.SendAsync("POST /subjects/a-value", new { schema = Second })).ToJsonString());
        Assert.Equal(2, (int)(await Rest.SendAsync($"GET /schemas/guids/{latest["guid"]}"))["id"]!);
        Assert.Equal(First, await Rest.Http.GetStringAsync("/schemas/ids/1/schema"));
        Assert.Equal(Second, await Rest.Http.GetStringAsync("/subjects/dir%2Fb%252F%20%C3%BC/versions/1/schema"));
        Assert.Equal(["a-value", "dir/b%2F ü"], (await Rest.SendAsync("GET /schemas/ids/2/subjects")).AsArray().GetValues<string>());
        Assert.Equal("[{'subject':'a-value','version':1}]", await Rest.TextAsync("GET /schemas/ids/1/versions"));
        Assert.Equal("['a-value']", await Rest.TextAsync("GET /subjects?subjectPrefix=a"));
        Assert.Equal("['a-value']", await Rest.TextAsync("GET /subjects?subjectPrefix=:*:a"));
        Assert.Equal("['a-value']", await Rest.TextAsync("GET /subjects?subjectPrefix=:.:a"));
        Assert.Equal(3, (await Rest.SendAsync("GET /schemas?subjectPrefix=:*:")).AsArray().Count);
        Assert.Equal("[2]", await Rest.TextAsync("GET /subjects/a-value/versions?offset=1&limit=5"));
        Assert.Equal([2, 2], (await Rest.SendAsync("GET /schemas?latestOnly=true")).AsArray().Select(version => (int)version!["id"]!));
        Assert.Equal("['AVRO','PROTOBUF','JSON']", await Rest.TextAsync("GET /schemas/types"));
    }

    [Fact]
    public async Task The_compatibility_level_decides_which_versions_are_checked()
    {
        await Rest.RegisterAsync("s", First);
        JsonNode refusal = await Rest.SendAsync("POST /subjects/s/versions", new { schema = Breaking });
        Assert.Equal(409, CodeOf(refusal));
        Assert.Matches("BACKWARD.*city", (string)refusal["message"]!);
        Assert.Equal(
            "{'is_compatible':true}", await Rest.TextAsync("POST /compatibility/subjects/s/versions/latest", new { schema = Second }));
        Assert.Equal("{'is_compatible':true}", await Rest.TextAsync("POST /compatibility/subjects/new/versions", new { schema = Second }));

        await Rest.RegisterAsync("s", Record("Order", "id:long", "city:string=\"\""));
        Assert.Equal(40408, await Rest.CodeAsync("GET /config/s"));
        Assert.Equal("{'compatibilityLevel':'BACKWARD'}", await Rest.TextAsync("GET /config/s?defaultToGlobal=true"));
        Assert.Equal(
            "{'compatibility':'BACKWARD_TRANSITIVE'}", await Rest.TextAsync("PUT /config", new { compatibility = "backward_transitive" }));
        Assert.Matches(
            "^{'is_compatible':false,'messages':.*version 1",
            await Rest.TextAsync("POST /compatibility/subjects/s/versions?verbose=true", new { schema = Breaking }));
        Assert.Equal(
            "{'is_compatible':true}", await Rest.TextAsync("POST /compatibility/subjects/s/versions/2", new { schema = Breaking }));

        await Rest.SendAsync("PUT /config/s", new { compatibility = "NONE" });
        Assert.Equal((3, 3), await Rest.RegisterAsync("s", "\"string\""));
        Assert.Equal("{'compatibilityLevel':'NONE'}", await Rest.TextAsync("DELETE /config/s"));
        await Rest.SendAsync("DELETE /config");
        Assert.Equal("{'compatibilityLevel':'BACKWARD'}", await Rest.TextAsync("GET /config"));
    }

    [Fact]
    public async Task G5_A_soft_deleted_id_is_served_and_a_permanently_deleted_one_is_never_given_again()
    {
        await Rest.RegisterAsync("s", First);
        await Rest.RegisterAsync("s", Second);
        await Rest.SendAsync("PUT /config/s", new { compatibility = "FULL" });
        Assert.Equal(40407, await Rest.CodeAsync("DELETE /subjects/s/versions/2?permanent=true"));
        Assert.Equal("2", await Rest.TextAsync("DELETE /subjects/s/versions/latest"));
        Assert.Equal(40406, await Rest.CodeAsync("DELETE /subjects/s/versions/2"));
        Assert.Equal((40402, 200), (await Rest.CodeAsync("GET /subjects/s/versions/2"), await Rest.CodeAsync("GET /schemas/ids/2")));
        Assert.True((bool)(await Rest.SendAsync("POST /subjects/s?deleted=true", new { schema = Second }))["deleted"]!);
        Assert.Equal((2, 3), await Rest.RegisterAsync("s", Second));

        Assert.Equal(40405, await Rest.CodeAsync("DELETE /subjects/s?permanent=true"));
        Assert.Equal("[1,3]", await Rest.TextAsync("DELETE /subjects/s"));
        Assert.Equal(40404, await Rest.CodeAsync("DELETE /subjects/s"));
        Assert.Equal(("[]", "['s']"), (await Rest.TextAsync("GET /subjects"), await Rest.TextAsync("GET /subjects?deleted=true")));
        Assert.Equal("[1,2,3]", await Rest.TextAsync("DELETE /subjects/s?permanent=true"));
        Assert.Equal((40403, 40408), (await Rest.CodeAsync("GET /schemas/ids/2"), await Rest.CodeAsync("GET /config/s")));

        await Server.Nodes[0].KillAsync();
        await Server.Nodes[0].StartAsync();
        Assert.Equal((3, 1), await Rest.RegisterAsync("s", Second));
    }

    [Fact]
    public async Task G11_A_reference_must_exist_and_keeps_its_version_alive()
    {
        string user = Record("Order", "to:Address");
        object[] references = [Reference("Address", "address", -1)];
        Assert.Equal(42201, await Rest.CodeAsync("POST /subjects/s/versions", new { schema = user, references }));
        await Rest.RegisterAsync("address", Record("Address", "zip:int"));
        Assert.Equal((2, 1), await Rest.RegisterAsync("s", user, references: references));
        Assert.Contains("'references':[{'name':'Address','subject':'address','version':1}]", await Rest.TextAsync("GET /schemas/ids/2"));
        Assert.Equal("[2]", await Rest.TextAsync("GET /subjects/address/versions/1/referencedby"));

        // The same text with a newer reference is another schema, and is checked with it.
        await Rest.SendAsync("PUT /config/address", new { compatibility = "NONE" });
        await Rest.RegisterAsync("address", Record("Address", "zip:string"));
        Assert.Equal(409, await Rest.CodeAsync("POST /subjects/s/versions", new { schema = user, references }));

        Assert.Equal(42206, await Rest.CodeAsync("DELETE /subjects/address"));
        await Rest.SendAsync("DELETE /subjects/s");
        Assert.Equal("[1,2]", await Rest.TextAsync("DELETE /subjects/address"));
        Assert.Equal(42206, await Rest.CodeAsync("DELETE /subjects/address?permanent=true"));
        Assert.Equal(1, Assert.Single((await Schemas.GetAsync(2)).Dependencies).Schema.Id);
        await Rest.SendAsync("DELETE /subjects/s?permanent=true");
        Assert.Equal("[1,2]", await Rest.TextAsync("DELETE /subjects/address?permanent=true"));
    }

    [Fact]
    public async Task The_registry_mode_restricts_which_changes_are_allowed()
    {
        await Rest.RegisterAsync("s", First);
        Assert.Equal(42205, await Rest.CodeAsync("POST /subjects/s/versions", new { schema = Second, id = 9 }));
        Assert.Equal((40409, "{'mode':'READWRITE'}"), (await Rest.CodeAsync("GET /mode/s"), await Rest.TextAsync("GET /mode")));
        await Rest.SendAsync("PUT /mode", new { mode = "READONLY" });
        Assert.Equal((1, 1), await Rest.RegisterAsync("s", First));
        Assert.Equal(42205, await Rest.CodeAsync("POST /subjects/s/versions", new { schema = Second }));
        Assert.Equal(42205, await Rest.CodeAsync("DELETE /subjects/s"));
        Assert.Equal(42205, await Rest.CodeAsync("PUT /config/s", new { compatibility = "NONE" }));

        Assert.Equal(42205, await Rest.CodeAsync("PUT /mode/s", new { mode = "IMPORT" }));
        Assert.Equal("{'mode':'IMPORT'}", await Rest.TextAsync("PUT /mode/s?force=true", new { mode = "IMPORT" }));
        Assert.Equal(42205, await Rest.CodeAsync("POST /subjects/s/versions", new { schema = Second }));
        Assert.Equal(42207, await Rest.CodeAsync("POST /subjects/s/versions", new { schema = Breaking, id = 1 }));
        Assert.Contains(
            "'version':5,'id':9", await Rest.TextAsync("POST /subjects/s/versions", new { schema = Breaking, id = 9, version = 5 }));
    }

    [Fact]
    public async Task Bad_requests_get_their_codes_and_change_nothing()
    {
        await Rest.RegisterAsync("s", First);
        (int Code, string Route, object? Body)[] requests =
        [
            (404, "GET /associations/resources/-/orders", null),
            (405, "PUT /subjects", null),
            (40401, "GET /subjects/other/versions", null),
            (40401, "POST /subjects/other", new { schema = First }),
            (40402, "GET /subjects/s/versions/2", null),
            (40402, "POST /compatibility/subjects/other/versions/1", new { schema = First }),
            (40403, "POST /subjects/s", new { schema = Second }),
            (40403, "GET /schemas/ids/x", null),
            (42202, "GET /subjects/s/versions/0", null),
            (42202, "DELETE /subjects/s/versions/99999999999", null),
            (42203, "PUT /config", new { compatibility = "SIDEWAYS" }),
            (42203, "PUT /config/s", new { compatibility = "NONE", alias = "t" }),
            (42204, "PUT /mode", new { mode = 3 }),
            (42208, "PUT /config/", new { compatibility = "NONE" }),
            (42208, "POST /subjects/a%0Ab/versions", new { schema = First }),
            (42201, "POST /subjects/s/versions", new { }),
            (42201, "POST /subjects/s/versions", new { schema = "{" }),
            (42201, "POST /subjects/s/versions", new { schema = Second, schemaType = "XML" }),
            (42201, "POST /subjects/s/versions", new { schema = Second, references = new object?[] { null } }),
            (42201, "POST /subjects/s/versions",
                new { schema = Second, ruleSet = new { domainRules = new[] { new { name = "encrypt" } } } }),
            (42201, "POST /subjects/s/versions", new { schema = new string('[', 500_000) }),
            (42209, "POST /subjects/t/versions",
                new { schema = $$"""{"type":"fixed","name":"F","size":1,"doc":"{{new string('x', 1_000_000)}}"}""" }),
            (400, "POST /subjects/s/versions", new { schema = new { type = "string" } }),
            (400, "POST /subjects/s/versions", new StringContent("""{"schema":"\ud800"}""", Encoding.UTF8, "application/json")),
            (415, "POST /subjects/s/versions", new StringContent("schema=1")),
        ];
        foreach ((int code, string route, object? body) in requests)
        {
            Assert.Equal((route, code), (route, await Rest.CodeAsync(route, body)));
        }

        Assert.Single((await Rest.SendAsync("GET /schemas?deleted=true")).AsArray());
        Assert.Equal("{'compatibilityLevel':'BACKWARD'}", await Rest.TextAsync("GET /config/s?defaultToGlobal=true"));
    }

    [Theory]
    [InlineData("Origin", "http://page.example", 40301)]
    [InlineData("Sec-Fetch-Site", "cross-site", 40301)]
    [InlineData("Host", "page.example:8081", 40301)]
    [InlineData("Host", "localhost:8081", 200)]
    public async Task G15_Requests_of_web_pages_are_rejected(string header, string value, int code)
    {
        Rest.Http.DefaultRequestHeaders.Add(header, value);
        Assert.Equal(code, await Rest.CodeAsync("GET /subjects"));
    }
}
