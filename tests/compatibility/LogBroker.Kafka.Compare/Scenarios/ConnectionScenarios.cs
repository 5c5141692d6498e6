using System.Buffers.Binary;

namespace LogBroker.Kafka.Compare.Scenarios;

/// <summary>Version negotiation and malformed frames.</summary>
internal static class ConnectionScenarios
{
    public static async Task VersionsAsync(Scenario scenario)
    {
        var client = new ApiVersionsRequest { ClientSoftwareName = "compare", ClientSoftwareVersion = "1.0" };
        await scenario.CallAsync<ApiVersionsResponse>("which versions there are", client, 0);
        foreach (short version in new short[] { 3, 4 })
        {
            var response = await scenario.CallAsync<ApiVersionsResponse>("which features there are", client, version);
            response.ApiKeys = [.. response.ApiKeys.Where(k => k.ApiKey == (short)KafkaApi.ApiVersions)];
        }

        await scenario.CallAsync<ApiVersionsResponse>("a version that does not exist", client, 5, responseVersion: 0);
        await scenario.CallAsync<ApiVersionsResponse>(
            "an empty name of the software", new ApiVersionsRequest { ClientSoftwareVersion = "1" }, 3);
        await scenario.CallAsync<ApiVersionsResponse>(
            "a space in the name of the software", new ApiVersionsRequest { ClientSoftwareName = "a b", ClientSoftwareVersion = "1" }, 3);
    }

    public static async Task BadFramesAsync(Scenario scenario)
    {
        await scenario.SendAsync("a frame of 0 bytes", [0, 0, 0, 0]);
        await scenario.SendAsync("a frame of -1 bytes", [0xFF, 0xFF, 0xFF, 0xFF]);
        await scenario.SendAsync("a frame of 100 MiB and a byte", [0x06, 0x40, 0x00, 0x01]);
        await scenario.SendAsync("the first bytes of TLS", [0x16, 0x03, 0x01, 0x02, 0x00]);
        await scenario.SendAsync("a key that does not exist", [0, 0, 0, 10, 0x03, 0xE7, 0, 0, 0, 0, 0, 1, 0xFF, 0xFF]);
        await scenario.SendAsync("a key of the controller's listener", [0, 0, 0, 12, 0, 52, 0, 0, 0, 0, 0, 1, 0xFF, 0xFF, 0, 0]);
        await scenario.SendAsync("Metadata 99", [0, 0, 0, 11, 0, 3, 0, 99, 0, 0, 0, 1, 0xFF, 0xFF, 0]);
        await scenario.SendAsync("a header that ends early", [0, 0, 0, 3, 0, 3, 0]);
        byte[] metadata = Exchange.FrameOf(new MetadataRequest { Topics = [] }, 4, correlationId: 5);
        await scenario.SendAsync("a body that ends early", Resized(metadata[..^3]));
        await scenario.SendAsync("a body with bytes behind it", Resized([.. metadata, 1, 2, 3]));
        byte[] longArray = [.. metadata];
        longArray[^5] = 0x7F;
        await scenario.SendAsync("an array that is longer than the frame", longArray);
        await scenario.SendAsync(
            "no client id", Exchange.FrameOf(new MetadataRequest { Topics = [] }, 4, correlationId: 5, clientId: null));

        string topic = await scenario.Stage.TopicAsync("silent");
        await scenario.SendAsync("a write without acknowledgement", Exchange.FrameOf(Write(scenario, topic), 7, correlationId: 6));
        await scenario.SendAsync(
            "a write without acknowledgement to no topic",
            Exchange.FrameOf(Write(scenario, scenario.Name("nowhere")), 7, correlationId: 6));
    }

    /// <summary>Corrects the size prefix of a frame.</summary>
    private static byte[] Resized(byte[] frame)
    {
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        return frame;
    }

    private static ProduceRequest Write(Scenario scenario, string topic) => new()
    {
        Acks = 0,
        TimeoutMs = 1000,
        TopicData = [new() { Name = topic, PartitionData = [new() { Records = Scenario.RecordsOf(Batches.Of(scenario, 1)) }] }],
    };
}
