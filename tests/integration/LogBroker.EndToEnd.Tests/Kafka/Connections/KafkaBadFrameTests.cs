using System.Buffers.Binary;
using System.Text;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>An invalid Kafka frame closes its connection without a response, and does not affect other connections.</summary>
public sealed class KafkaBadFrameTests
{
    private const int RequestBytesMax = 1024 * 1024;

    public static TheoryData<string, byte[], string> Frames => new()
    {
        { "size 0", Sized(0, []), "a request of 0 bytes" },
        { "a negative size", Sized(-5, []), "a request of -5 bytes" },
        { "a size above the limit", Sized(RequestBytesMax + 1, new byte[100]), "1 to 1048576 are allowed" },
        { "TLS", [0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00, 0x01], "security.protocol=PLAINTEXT" },
        { "HTTP", Encoding.ASCII.GetBytes("GET / HTTP/1.1\r\n\r\n"), "speaks HTTP" },
        { "gRPC", Encoding.ASCII.GetBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), "speaks gRPC" },
        { "a header that ends too early", Sized(3, [0, 18, 0]), "ends too early" },
        { "a client id longer than the frame", Sized(10, [0, 18, 0, 0, 0, 0, 0, 1, 0x7F, 0xFF]), "ends too early" },
        { "an unknown key", Sized(10, [3, 0xE7, 0, 0, 0, 0, 0, 1, 0xFF, 0xFF]), "API 999" },
        { "a key of other listeners: Vote", Sized(10, [0, 52, 0, 0, 0, 0, 0, 1, 0xFF, 0xFF]), "API 52" },
        { "a version outside the range", Sized(11, [0, 12, 0, 99, 0, 0, 0, 1, 0xFF, 0xFF, 0]),
            "Heartbeat version 99; supported are 0 to 4" },
        { "a body that does not parse", Sized(12, [0, 12, 0, 0, 0, 0, 0, 1, 0xFF, 0xFF, 0, 9]), "ends too early" },
    };

    [Theory]
    [MemberData(nameof(Frames))]
    public async Task A_bad_frame_closes_the_connection_and_logs_the_reason(string what, byte[] bytes, string reason)
    {
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(
            options => options with { RequestBytesMax = RequestBytesMax }, TestKafkaServer.Echo());
        await using KafkaConnection client = await server.ConnectAsync();
        await client.SendBytesAsync(bytes);
        Assert.Null(await client.ReceiveFrameAsync());
        string line = Assert.Single(server.Lines);
        Assert.True(line.Contains(reason, StringComparison.Ordinal), $"{what}: {line}");
        Assert.Contains("/127.0.0.1", line);
        await server.AssertRespondsAsync();
    }

    [Fact]
    public async Task Trailing_bytes_after_a_request_are_ignored()
    {
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(TestKafkaServer.Echo());
        await using KafkaConnection client = await server.ConnectAsync();
        byte[] frame = KafkaConnection.FrameOf(new KafkaHeader(12, 0, 7, null), new HeartbeatRequest());
        byte[] longer = [.. frame, 1, 2, 3];
        BinaryPrimitives.WriteInt32BigEndian(longer, longer.Length - sizeof(int));
        await client.SendBytesAsync(longer);
        Assert.Equal([0, 0, 0, 7, 0, 0], await client.ReceiveFrameAsync());
    }

    [Fact]
    public async Task Random_and_mutated_frames_do_not_harm_the_server()
    {
        await using TestKafkaServer server = await TestKafkaServer.StartAsync(
            options => options with { RequestBytesMax = RequestBytesMax }, TestKafkaServer.Echo());
        byte[][] good =
        [
            KafkaConnection.FrameOf(new KafkaHeader(12, 4, 1, "test"), new HeartbeatRequest { GroupId = "group", MemberId = "member" }),
            KafkaConnection.FrameOf(new KafkaHeader(18, 4, 1, "test"), new ApiVersionsRequest { ClientSoftwareName = "a" }),
        ];
        for (int seed = 0; seed < TestEffort.Seeds(300); seed++)
        {
            var random = new Random(seed);
            byte[] bytes = [.. good[random.Next(good.Length)]];
            if (random.Next(4) == 0)
            {
                bytes = new byte[random.Next(1, 300)];
                random.NextBytes(bytes);
                BinaryPrimitives.WriteInt32BigEndian(bytes.Length < 4 ? new byte[4] : bytes, bytes.Length - sizeof(int));
            }

            for (int changes = random.Next(6); changes > 0; changes--)
            {
                bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            }

            await using KafkaConnection client = await server.ConnectAsync();
            await client.SendBytesAsync(bytes.AsMemory(0, random.Next(1, bytes.Length + 1)));
        }

        await server.AssertRespondsAsync();
        Assert.DoesNotContain(server.Lines, line => line.Contains("failed", StringComparison.Ordinal));
    }

    private static byte[] Sized(int size, byte[] bytes)
    {
        byte[] frame = [0, 0, 0, 0, .. bytes];
        BinaryPrimitives.WriteInt32BigEndian(frame, size);
        return frame;
    }
}
