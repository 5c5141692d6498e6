using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using static LogBroker.Features.Tests.Registry.RestClient;

namespace LogBroker.Features.Tests.Registry;

/// <summary>Bugs that users reported of other registries. Those of clusters are in <see cref="RegistryClusterTests"/>.</summary>
public sealed class ReportedRegistryTests : OneRegistry
{
    /// <summary>redpanda#11912, redpanda#4970.</summary>
    [Fact]
    public async Task G7_Generated_Avro_with_repeated_namespaces_finds_the_registered_schema()
    {
        const string Written = """
            {"type": "record", "name": "Order", "namespace": "shop", "fields": [
              {"name": "note", "type": "string"}, {"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["NEW"]}}]}
            """;
        const string Generated = """
            {"namespace": "shop", "name": "Order", "type": "record", "fields": [{"name": "note", "type": {"type": "string"}},
              {"name": "state", "type": {"type": "enum", "name": "State", "namespace": "shop", "symbols": ["NEW"]}}]}
            """;
        await Rest.RegisterAsync("s", Written);
        Assert.Equal(1, (int?)(await Rest.SendAsync("POST /subjects/s", new { schema = Generated }))["id"]);
    }

    /// <summary>confluentinc/schema-registry#3279 and #3477. The descriptor is the one that protoc put into the Protobuf library.</summary>
    [Fact]
    public async Task G8_A_proto_file_with_a_map_is_found_by_the_descriptor_that_a_serializer_sends()
    {
        string descriptor = StructReflection.Descriptor.SerializedData.ToBase64();
        await Rest.RegisterAsync("by-serializer", descriptor, "PROTOBUF");
        string text = await Rest.Http.GetStringAsync("/schemas/ids/1/schema");
        Assert.Matches(@"map<string, *\S*Value> fields = 1;", text);

        Assert.Equal((1, 1), await Rest.RegisterAsync("by-build", "// Written by hand.\r\n" + text, "PROTOBUF"));
        JsonNode found =
            await Rest.SendAsync("POST /subjects/by-build?format=serialized", new { schema = descriptor, schemaType = "PROTOBUF" });
        var returned = Google.Protobuf.Reflection.FileDescriptorProto.Parser.ParseFrom(ByteString.FromBase64((string)found["schema"]!));
        Assert.Equal(["Struct", "Value", "ListValue"], returned.MessageType.Select(message => message.Name));
    }

    /// <summary>redpanda#5771.</summary>
    [Fact]
    public async Task G9_Imports_that_clients_never_register_are_built_in() => Assert.Equal((1, 1), await Rest.RegisterAsync(
        "s", """syntax = "proto3"; import "google/type/money.proto"; message Order { google.type.Money total = 1; }""", "PROTOBUF"));

    /// <summary>redpanda#3633.</summary>
    [Fact]
    public async Task Every_response_with_a_schema_names_its_format()
    {
        var body = new { schema = """syntax = "proto3"; message Order { int64 id = 1; }""", schemaType = "PROTOBUF" };
        JsonNode registered = await Rest.SendAsync("POST /subjects/s/versions", body);
        JsonNode[] responses =
        [
            registered,
            await Rest.SendAsync("POST /subjects/s", body),
            await Rest.SendAsync("GET /subjects/s/versions/1"),
            await Rest.SendAsync("GET /schemas/ids/1"),
            await Rest.SendAsync($"GET /schemas/guids/{registered["guid"]}"),
            (await Rest.SendAsync("GET /schemas"))[0]!,
        ];
        Assert.All(responses, response => Assert.Equal("PROTOBUF", (string?)response["schemaType"]));
    }

    /// <summary>confluentinc/schema-registry#299 and #4420: retention took schemas, and deleted ones came back after a restart.</summary>
    [Fact]
    public async Task G1_A_restart_neither_loses_schemas_nor_revives_deleted_ones()
    {
        foreach (string subject in (string[])["kept", "hidden", "removed"])
        {
            await Rest.RegisterAsync(subject, Record(subject));
        }

        await Rest.SendAsync("DELETE /subjects/hidden");
        await Rest.SendAsync("DELETE /subjects/removed");
        await Rest.SendAsync("DELETE /subjects/removed?permanent=true");
        string before = await Rest.TextAsync("GET /schemas?deleted=true");
        await Server.Nodes[0].KillAsync();
        await Server.Nodes[0].StartAsync();

        Assert.Equal(before, await Rest.TextAsync("GET /schemas?deleted=true"));
        Assert.Equal("['kept']", await Rest.TextAsync("GET /subjects"));
        Assert.Equal("['hidden']", await Rest.TextAsync("GET /subjects?deletedOnly=true"));
        Assert.Equal((4, 1), await Rest.RegisterAsync("new", Record("new")));
    }

    /// <summary>confluentinc/schema-registry#1458 and #2927.</summary>
    [Fact]
    public async Task G14_The_error_for_a_new_property_suggests_a_fix()
    {
        await Rest.RegisterAsync("s", """{"type":"object","properties":{"a":{"type":"string"}}}""", "JSON");
        var added =
            new { schema = """{"type":"object","properties":{"a":{"type":"string"},"b":{"type":"string"}}}""", schemaType = "JSON" };
        Assert.Matches("^{'error_code':409.*additionalProperties", await Rest.TextAsync("POST /subjects/s/versions", added));
    }
}
