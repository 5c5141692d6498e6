using System.Text;
using LogBroker.Rpc.Server;
using LogBroker.Rpc.Tests.Interop;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Rpc.Tests;

/// <summary>
/// The bad inputs of docs/internals/faults.md that concern the wire protocol. Each test's name starts with its input's number.
/// </summary>
public sealed class BadInputTests
{
    private const string UnaryPath = "/grpc.testing.TestService/UnaryCall";
    private const string DuplexPath = "/grpc.testing.TestService/FullDuplexCall";
    private const string GrpcStatus = "grpc-status";

    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(40);

    private static readonly GrpcServerOptions QuickHandshake = new() { HandshakeTimeout = TimeSpan.FromMilliseconds(300) };

    [Theory]
    [InlineData("gzip")]
    [InlineData("deflate")]
    [InlineData("snappy")]
    public async Task Input21_AnotherEncodingIsUnimplemented(string encoding)
    {
        await using var server = await TestServer.StartAsync();
        using var raw = await RawHttp2.OpenAsync(server.Port);
        await raw.SendFrameAsync(
            RawHttp2.Headers, RawHttp2.EndHeaders, 1, RawHttp2.RequestHeaders(UnaryPath, ("grpc-encoding", encoding)));
        var headers = HeadersOf(await raw.ReadUntilAsync((type, _, stream) => type == RawHttp2.Headers && stream == 1));
        Assert.Contains("grpc-status: 12\n", headers);
        Assert.Contains("grpc-accept-encoding: identity\n", headers);
        await AssertServesAsync(server);
    }

    [Fact]
    public async Task Input21_TheCompressedFlagWithoutEncodingIsAnError()
    {
        await using var server = await TestServer.StartAsync();
        using var raw = await RawHttp2.OpenAsync(server.Port);
        var headers = await CallRawAsync(raw, RawHttp2.Message(1, 4, [1, 2, 3, 4]));
        Assert.Contains("grpc-status: 13\n", headers);
        Assert.Contains("compressed flag", headers);
    }

    [Fact]
    public async Task Input22_ALengthOfAllOnesIsRefusedFromThePrefix()
    {
        await using var server = await TestServer.StartAsync();
        await Allocated.AssertUnderAsync(2_000_000, async () =>
        {
            using var raw = await RawHttp2.OpenAsync(server.Port);
            var headers = await CallRawAsync(raw, RawHttp2.Message(0, uint.MaxValue, [1, 2, 3]));
            Assert.Contains("grpc-status: 8\n", headers);
            Assert.Contains("4294967295 bytes > limit 4194304", headers);
        });
    }

    [Fact]
    public async Task Input22_ALengthThatIsNotSentEndsWithTheReadTimeout()
    {
        var time = new FakeTimeProvider();
        await using var server = await TestServer.StartAsync(QuickMessages(time));
        await Allocated.AssertUnderAsync(2_000_000, async () =>
        {
            using var raw = await RawHttp2.OpenAsync(server.Port);
            var headers = CallRawAsync(raw, RawHttp2.Message(0, 4_000_000, [1, 2, 3]));
            while (!headers.IsCompleted)
            {
                time.Advance(Pace);
                await Task.WhenAny(headers, NextTickAsync(TimeSpan.FromMilliseconds(5)));
            }
            Assert.Contains("did not arrive whole", await headers);
        });
        await AssertServesAsync(server);
    }

    [Fact]
    public async Task Input22_ARequestThatEndsWithinAMessageIsAnError()
    {
        await using var server = await TestServer.StartAsync();
        using var raw = await RawHttp2.OpenAsync(server.Port);
        var headers = await CallRawAsync(raw, RawHttp2.Message(0, 100, [1, 2, 3]), RawHttp2.EndStream);
        Assert.Contains("Incomplete message", headers);
    }

    [Fact]
    public async Task Input22_ARequestWithoutMessageIsAnError()
    {
        await using var server = await TestServer.StartAsync();
        using var raw = await RawHttp2.OpenAsync(server.Port);
        var headers = await CallRawAsync(raw, [], RawHttp2.EndStream);
        Assert.Contains("Incomplete message", headers);
    }

    [Fact]
    public async Task Input23_TenThousandHeadersEndTheConnectionOnly()
    {
        await using var server = await TestServer.StartAsync();
        using var raw = await RawHttp2.OpenAsync(server.Port);
        var further = Enumerable.Range(0, 10_000).Select(i => ($"x-{i}", "v")).ToArray();
        await SendHeaderBlockAsync(raw, RawHttp2.RequestHeaders(UnaryPath, further));
        var response = await raw.ReadUntilAsync((type, _, stream) => type == RawHttp2.GoAway || stream == 1);
        Assert.DoesNotContain(GrpcStatus, HeadersOf(response));
        await AssertServesAsync(server);
    }

    [Fact]
    public async Task Input23_AMetadataValueOfAMebibyteEndsTheConnectionOnly()
    {
        await using var server = await TestServer.StartAsync();
        using var raw = await RawHttp2.OpenAsync(server.Port);
        await SendHeaderBlockAsync(raw, RawHttp2.RequestHeaders(UnaryPath, ("x-large", new string('x', 1 << 20))));
        var response = await raw.ReadUntilAsync((type, _, stream) => type == RawHttp2.GoAway || stream == 1);
        Assert.DoesNotContain(GrpcStatus, HeadersOf(response));
        await AssertServesAsync(server);
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")]
    [InlineData("POST /grpc.testing.TestService/EmptyCall HTTP/1.1\r\nHost: localhost\r\n\r\n")]
    public async Task Input47_AnHttp1RequestGetsAResponseThatNamesTheExpectedProtocol(string request)
    {
        await using var server = await TestServer.StartAsync();
        using var raw = await RawHttp2.ConnectAsync(server.Port);
        await raw.SendAsync(Encoding.ASCII.GetBytes(request));
        var response = Encoding.ASCII.GetString(await raw.ReadToEndAsync());
        Assert.StartsWith("HTTP/1.1 505 ", response);
        Assert.EndsWith("This port speaks gRPC: HTTP/2 with prior knowledge only.\r\n", response);
    }

    [Theory]
    [InlineData("16030100c8010000c40303")]
    [InlineData("5353482d322e302d4f70656e5353485f392e320d0a")]
    [InlineData("00ff17a2b3c4d5e6f708192a3b4c5d6e7f")]
    [InlineData("505249202a20485454502f322e300d0a0d0a5858")]
    public async Task Input47_ForeignProtocolsAreClosedAtOnceWithOneLogLine(string hex)
    {
        var log = new RecordingLog();
        await using var server = await TestServer.StartAsync(log: log);
        for (var i = 0; i < 3; i++)
        {
            using var raw = await RawHttp2.ConnectAsync(server.Port);
            await raw.SendAsync(Convert.FromHexString(hex));
            Assert.Empty(await raw.ReadToEndAsync());
        }
        Assert.Single(log.Lines, line => line.Contains("does not speak gRPC"));
        await AssertServesAsync(server);
    }

    [Fact]
    public async Task Input49_AConnectionThatSendsNothingIsClosedAtTheHandshakeTimeout()
    {
        await using var server = await TestServer.StartAsync(QuickHandshake);
        using var raw = await RawHttp2.ConnectAsync(server.Port);
        Assert.Empty(await raw.ReadToEndAsync());
    }

    [Fact]
    public async Task Input49_ASlowlySentPrefaceIsClosedAtTheHandshakeTimeout()
    {
        await using var server = await TestServer.StartAsync(QuickHandshake);
        using var raw = await RawHttp2.ConnectAsync(server.Port);
        var end = raw.ReadToEndAsync();
        await SendSlowlyAsync("PRI * HTTP/2.0\r\n\r\nSM"u8.ToArray(), end, piece => raw.SendAsync(piece));
        Assert.Empty(await end);
    }

    [Fact]
    public async Task Input49_AConnectionWithoutCallsIsClosedAtTheIdleTimeout()
    {
        await using var server = await TestServer.StartAsync(
            new GrpcServerOptions { ConnectionIdleTimeout = TimeSpan.FromMilliseconds(300) });
        using var raw = await RawHttp2.OpenAsync(server.Port);
        await raw.ReadToEndAsync();
    }

    [Fact]
    public async Task Input49_ASlowlySentMessageEndsWithTheReadTimeout()
    {
        var time = new FakeTimeProvider();
        await using var server = await TestServer.StartAsync(QuickMessages(time));
        using var raw = await RawHttp2.OpenAsync(server.Port);
        await raw.SendFrameAsync(RawHttp2.Headers, RawHttp2.EndHeaders, 1, RawHttp2.RequestHeaders(DuplexPath));
        var end = raw.ReadUntilAsync((type, flags, stream) => type == RawHttp2.Headers && stream == 1);
        await SendSlowlyAsync(RawHttp2.Message(0, 1000, new byte[1000]), end, piece =>
        {
            time.Advance(Pace);
            return raw.SendFrameAsync(RawHttp2.Data, 0, 1, piece);
        });
        Assert.Contains("did not arrive whole", HeadersOf(await end));
        await AssertServesAsync(server);
    }

    /// <summary>A message timeout of 300 ms on a fake clock, so that a slow machine does not time out other messages.</summary>
    private static GrpcServerOptions QuickMessages(FakeTimeProvider time) => new()
    {
        HandshakeTimeout = TimeSpan.FromHours(1),
        MessageReadTimeout = TimeSpan.FromMilliseconds(300),
        CancelledCallGrace = TimeSpan.FromHours(1),
        TimeProvider = time,
    };

    /// <summary>Sends one byte at a time until the server ends the call or the connection.</summary>
    private static async Task SendSlowlyAsync(byte[] bytes, Task end, Func<byte[], Task> send)
    {
        try
        {
            for (var i = 0; i < bytes.Length && !end.IsCompleted; i++)
            {
                await send([bytes[i]]);
                await Task.WhenAny(end, NextTickAsync(Pace));
            }
        }
        catch (System.Net.Sockets.SocketException)
        {
            // The connection closed before the end was read.
        }
    }

    /// <summary>Paces a slow sender. It is not used for synchronisation.</summary>
    private static async Task NextTickAsync(TimeSpan time)
    {
        using var timer = new PeriodicTimer(time);
        await timer.WaitForNextTickAsync();
    }

    private static async Task<string> CallRawAsync(RawHttp2 raw, byte[] data, byte flags = 0)
    {
        await raw.SendFrameAsync(RawHttp2.Headers, RawHttp2.EndHeaders, 1, RawHttp2.RequestHeaders(UnaryPath));
        await raw.SendFrameAsync(RawHttp2.Data, flags, 1, data);
        return HeadersOf(await raw.ReadUntilAsync((type, _, stream) => type == RawHttp2.Headers && stream == 1));
    }

    private static async Task SendHeaderBlockAsync(RawHttp2 raw, byte[] block)
    {
        try
        {
            var first = true;
            foreach (var piece in block.Chunk(16_000))
            {
                await raw.SendFrameAsync(first ? RawHttp2.Headers : RawHttp2.Continuation, 0, 1, piece);
                first = false;
            }
            await raw.SendFrameAsync(RawHttp2.Continuation, RawHttp2.EndHeaders, 1, []);
        }
        catch (System.Net.Sockets.SocketException)
        {
            // The server need not wait for the end of it.
        }
    }

    /// <summary>The headers of a response; empty for another frame.</summary>
    private static string HeadersOf((byte Type, byte Flags, int Stream, byte[] Payload)? frame) =>
        frame is { Type: RawHttp2.Headers } headers ? HpackText.Decode(headers.Payload) : "";

    private static async Task AssertServesAsync(TestServer server) =>
        Assert.Equal(new Empty(), await server.Channel.Unary(TestServiceMethods.EmptyCall, new Empty()));
}
