using static LogBroker.Features.Tests.Registry.RestClient;

namespace LogBroker.Features.Tests.Registry;

/// <summary>Other forms of a stored schema are found (G20), and only new versions are refused for a fault (G21).</summary>
public sealed class SchemaFormsTests : OneRegistry
{
    private static readonly string Faulty = Record("Order", "id:long", "city:string=null");

    [HeavyFact]
    public async Task G20_A_schema_with_its_references_written_out_finds_the_version_that_has_them()
    {
        static string Order(string to) => $$"""{"type":"record","name":"Order","fields":[{"name":"to","type":{{to}}}]}""";
        string address = Record("Address", "city:string");
        await Rest.RegisterAsync("address", address);
        await Rest.RegisterAsync("copy", address);
        Assert.Equal((2, 1), await Rest.RegisterAsync("s", Order("\"Address\""), references: [Reference("Address", "address", 1)]));

        var inOnePiece = new { schema = Order(address) };
        Assert.Equal(2, (int?)(await Rest.SendAsync("POST /subjects/s", inOnePiece))["id"]);
        Assert.Equal((2, 1), await Rest.RegisterAsync("s", inOnePiece.schema));
        Assert.Equal(40403, await Rest.CodeAsync("POST /subjects/s", new { schema = Order(Record("Address", "town:string")) }));
        Assert.Equal((3, 2), await Rest.RegisterAsync("s", Order("\"Address\""), references: [Reference("Address", "copy", 1)]));

        await Rest.SendAsync("DELETE /subjects/s/versions/2");
        Assert.Equal(1, (int?)(await Rest.SendAsync("POST /subjects/s?deleted=true", inOnePiece))["version"]);
    }

    [Fact]
    public async Task G20_Two_stored_forms_of_a_schema_keep_their_ids()
    {
        const string Written = """{"type":"array","items":"int","doc":"all"}""";
        const string Printed = """{"type":"array","items":"int"}""";
        await Rest.SendAsync("PUT /mode/s", new { mode = "IMPORT" });
        await Rest.SendAsync("POST /subjects/s/versions", new { schema = Written, id = 7 });
        Assert.Equal(7, (int?)(await Rest.SendAsync("POST /subjects/s", new { schema = Printed }))["id"]);

        await Rest.SendAsync("POST /subjects/s/versions", new { schema = Printed, id = 8 });
        await Rest.SendAsync("DELETE /mode/s");
        Assert.Equal((7, 1), await Rest.RegisterAsync("s", Written));
        Assert.Equal((8, 2), await Rest.RegisterAsync("s", Printed));
    }

    [Fact]
    public async Task G21_A_defective_schema_is_refused_as_a_new_version_at_any_compatibility_level()
    {
        await Rest.SendAsync("PUT /config", new { compatibility = "NONE" });
        Assert.Matches(
            "^{'error_code':42201,'message':'Order.city: the default null is not of type string",
            await Rest.TextAsync("POST /subjects/s/versions", new { schema = Faulty }));
        Assert.Matches(
            "^{'is_compatible':false,'messages':.'Order.city",
            await Rest.TextAsync("POST /compatibility/subjects/s/versions?verbose=true", new { schema = Faulty }));
        Assert.Equal(42201, await Rest.CodeAsync("POST /subjects/s/versions", new { schema = """{"pattern":"("}""", schemaType = "JSON" }));
        Assert.Equal("[]", await Rest.TextAsync("GET /subjects"));
    }

    [Fact]
    public async Task G21_A_defective_schema_can_be_imported_found_referenced_and_fixed()
    {
        await Rest.SendAsync("PUT /mode/s", new { mode = "IMPORT" });
        Assert.Equal(200, await Rest.CodeAsync("POST /subjects/s/versions", new { schema = Faulty, id = 7 }));
        await Rest.SendAsync("DELETE /mode/s");

        Assert.Equal((7, 1), await Rest.RegisterAsync("s", Faulty));
        Assert.Equal("{'is_compatible':true}", await Rest.TextAsync("POST /compatibility/subjects/s/versions/1", new { schema = Faulty }));
        Assert.Equal((8, 1), await Rest.RegisterAsync("all", """["Order"]""", references: [Reference("Order", "s", 1)]));
        Assert.Equal((9, 2), await Rest.RegisterAsync("s", Record("Order", "id:long", "city:string=\"\"")));
    }

    [Fact]
    public async Task A_bare_carriage_return_ends_a_comment_of_a_proto_file_unless_it_is_imported()
    {
        const string Text = "// Orders\rsyntax = \"proto3\";\rmessage Order { int64 id = 1; }\r";
        await Rest.RegisterAsync("s", Text, "PROTOBUF");
        Assert.Equal(Text.Replace('\r', '\n'), await Rest.Http.GetStringAsync("/schemas/ids/1/schema"));
        Assert.Equal(200, await Rest.CodeAsync("POST /subjects/s", new { schema = Text, schemaType = "PROTOBUF" }));

        const string Old = "// old.\rnot Protobuf";
        await Rest.SendAsync("PUT /mode/old", new { mode = "IMPORT" });
        await Rest.SendAsync("POST /subjects/old/versions", new { schema = Old, schemaType = "PROTOBUF", id = 7 });
        Assert.Equal(Old, await Rest.Http.GetStringAsync("/schemas/ids/7/schema"));
    }
}
