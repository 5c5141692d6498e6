using System.Buffers.Binary;

namespace LogBroker.Kafka.Compare.Scenes;

/// <summary>Versions, and frames that are wrong.</summary>
internal static class ConnectionScenes
{
    public static async Task VersionsAsync(Scene scene)
    {
        var client = new ApiVersionsRequest { ClientSoftwareName = "compare", ClientSoftwareVersion = "1.0" };
        await scene.AskAsync<ApiVersionsResponse>("which versions there are", client, 0);
        foreach (short version in new short[] { 3, 4 })
        {
            var response = await scene.AskAsync<ApiVersionsResponse>("which features there are", client, version);
            response.ApiKeys = [.. response.ApiKeys.Where(k => k.ApiKey == (short)KafkaApi.ApiVersions)];
        }

        await scene.AskAsync<ApiVersionsResponse>("a version that does not exist", client, 5, answerVersion: 0);
        await scene.AskAsync<ApiVersionsResponse>(
            "an empty name of the software", new ApiVersionsRequest { ClientSoftwareVersion = "1" }, 3);
        await scene.AskAsync<ApiVersionsResponse>(
            "a space in the name of the software", new ApiVersionsRequest { ClientSoftwareName = "a b", ClientSoftwareVersion = "1" }, 3);
    }

    public static async Task BadFramesAsync(Scene scene)
    {
        await scene.SendAsync("a frame of 0 bytes", [0, 0, 0, 0]);
        await scene.SendAsync("a frame of -1 bytes", [0xFF, 0xFF, 0xFF, 0xFF]);
        await scene.SendAsync("a frame of 100 MiB and a byte", [0x06, 0x40, 0x00, 0x01]);
        await scene.SendAsync("the first bytes of TLS", [0x16, 0x03, 0x01, 0x02, 0x00]);
        await scene.SendAsync("a key that does not exist", [0, 0, 0, 10, 0x03, 0xE7, 0, 0, 0, 0, 0, 1, 0xFF, 0xFF]);
        await scene.SendAsync("a key of the controller's listener", [0, 0, 0, 12, 0, 52, 0, 0, 0, 0, 0, 1, 0xFF, 0xFF, 0, 0]);
        await scene.SendAsync("Metadata 99", [0, 0, 0, 11, 0, 3, 0, 99, 0, 0, 0, 1, 0xFF, 0xFF, 0]);
        await scene.SendAsync("a header that ends early", [0, 0, 0, 3, 0, 3, 0]);
        byte[] metadata = Exchange.FrameOf(new MetadataRequest { Topics = [] }, 4, correlationId: 5);
        await scene.SendAsync("a body that ends early", Resized(metadata[..^3]));
        await scene.SendAsync("a body with bytes behind it", Resized([.. metadata, 1, 2, 3]));
        byte[] longArray = [.. metadata];
        longArray[^5] = 0x7F;
        await scene.SendAsync("an array that is longer than the frame", longArray);
        await scene.SendAsync("no client id", Exchange.FrameOf(new MetadataRequest { Topics = [] }, 4, correlationId: 5, clientId: null));

        string topic = await scene.Stage.TopicAsync("silent");
        await scene.SendAsync("a write without acknowledgement", Exchange.FrameOf(Write(scene, topic), 7, correlationId: 6));
        await scene.SendAsync(
            "a write without acknowledgement to no topic", Exchange.FrameOf(Write(scene, scene.Name("nowhere")), 7, correlationId: 6));
    }

    /// <summary>A frame whose size is right again.</summary>
    private static byte[] Resized(byte[] frame)
    {
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - sizeof(int));
        return frame;
    }

    private static ProduceRequest Write(Scene scene, string topic) => new()
    {
        Acks = 0,
        TimeoutMs = 1000,
        TopicData = [new() { Name = topic, PartitionData = [new() { Records = Scene.RecordsOf(Batches.Of(scene, 1)) }] }],
    };
}
