using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The Kafka listener's TLS reads the socket itself, so it must notice buffered requests and disconnects itself.</summary>
[Collection(SecuredDefinition.Name)]
public sealed class KafkaTlsConnectionTests(SecuredServer secured)
{
    /// <summary>KAFKA-13559: a request that was already in the TLS buffer waited for the socket to become readable.</summary>
    [Fact]
    public async Task Requests_that_arrive_together_are_all_served_in_order()
    {
        const int Requests = 2_000;
        await using SslStream stream = await SecuredServer.ConnectAsync(secured.Server.KafkaAddress, secured.Tls());
        await stream.WriteAsync(Enumerable.Range(0, Requests).SelectMany(ApiVersionsRequest).ToArray());
        for (int correlationId = 0; correlationId < Requests; correlationId++)
        {
            Assert.Equal(correlationId, await ReadCorrelationIdAsync(stream));
        }
    }

    /// <summary>vernemq#647, redpanda#2238: connections stayed open after their clients had closed them.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_broker_closes_a_connection_that_the_client_has_closed(bool endsWithinTlsRecord)
    {
        await using NetworkStream socket = await SecuredServer.ConnectAsync(secured.Server.KafkaAddress);
        await using var stream = new SslStream(socket);
        await stream.AuthenticateAsClientAsync(secured.Tls());
        await stream.WriteAsync(ApiVersionsRequest(7));
        Assert.Equal(7, await ReadCorrelationIdAsync(stream));
        if (endsWithinTlsRecord)
        {
            await socket.WriteAsync(new byte[] { 0x17, 0x03, 0x03, 0x01, 0x00, 0xff });
        }

        socket.Socket.Shutdown(SocketShutdown.Send);
        Assert.Equal(0, await stream.ReadAsync(new byte[1]).AsTask().WaitAsync(TestClient.CallTime));
    }

    /// <summary>Version 0, without a client id.</summary>
    private static byte[] ApiVersionsRequest(int correlationId)
    {
        byte[] frame = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 0, 0xff, 0xff];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(8), correlationId);
        return frame;
    }

    private static async Task<int> ReadCorrelationIdAsync(Stream stream)
    {
        using var timeout = new CancellationTokenSource(TestClient.CallTime);
        byte[] size = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(size, timeout.Token);
        byte[] response = new byte[BinaryPrimitives.ReadInt32BigEndian(size)];
        await stream.ReadExactlyAsync(response, timeout.Token);
        return BinaryPrimitives.ReadInt32BigEndian(response);
    }
}
