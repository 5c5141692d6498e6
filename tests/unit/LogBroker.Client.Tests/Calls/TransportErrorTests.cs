using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client.Tests;

/// <summary>Failures of a connection or a proxy, which a later attempt can cure.</summary>
public sealed class TransportErrorTests
{
    [Theory]
    [InlineData("protocol error")]
    [InlineData("internal error")]
    [InlineData("status 500")]
    [InlineData("status 408")]
    [InlineData("no trailers")]
    [InlineData("half a message")]
    public async Task AFailureOfAProxyMeansThatTheServerIsUnreachable(string fault)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, on => on.Protocols = HttpProtocols.Http2));
        await using WebApplication proxy = builder.Build();
        proxy.Run(context => FailAsync(context, fault));
        await proxy.StartAsync();
        await using var client = new LogBrokerClient(new LogBrokerClientOptions
        {
            Servers = proxy.Urls.Single(),
            ConnectTimeout = TimeSpan.Zero,
            NodeConnectTimeout = Clients.ConnectTimeMax,
        });

        LogBrokerException error = await Assert.ThrowsAnyAsync<LogBrokerException>(() => client.Cluster.GetMetadataAsync([]));
        Assert.IsType<ServerUnreachableException>(error);
        Assert.DoesNotContain("reach", error.Message, StringComparison.Ordinal); // the proxy has responded
    }

    /// <summary>The balancer's first connection leads to a node that hangs. Pings would end it only after the request's timeout.</summary>
    [Fact]
    public async Task AnAttemptThatTimesOutIsRepeatedOnANewConnectionToTheOnlyAddress()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        using var balancer = new TcpListener(IPAddress.Loopback, 0);
        balancer.Start();
        await using var client = new LogBrokerClient(
            new LogBrokerClientOptions { Servers = balancer.LocalEndpoint.ToString()!, RequestTimeout = TimeSpan.FromSeconds(19) });
        Task<ClusterMetadata> metadata = client.Cluster.GetMetadataAsync(["t"]);
        using TcpClient hanging = await balancer.AcceptTcpClientAsync();

        using var ended = new CancellationTokenSource();
        Task forwarding = ForwardAsync(balancer, IPEndPoint.Parse(broker.Address), ended.Token);
        Assert.Single((await metadata).Topics);
        await ended.CancelAsync();
        await forwarding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    /// <summary>Which of the two happens to a connection that ends in HTTP/2's handshake is a race within SocketsHttpHandler.</summary>
    [Theory]
    [InlineData(false, typeof(ServerUnreachableException))]
    [InlineData(true, typeof(OutcomeUnknownException))]
    public async Task AChangeHasAnUnknownOutcomeOnlyIfItWasWrittenToTheConnection(bool isWritten, Type expected)
    {
        using var connection = new HttpMessageInvoker(new FailingHandler(isWritten));
        await using var client = new LogBrokerClient(
            new LogBrokerClientOptions { Servers = "127.0.0.1:1", OwnNode = ("127.0.0.1:1", connection), ConnectTimeout = TimeSpan.Zero });
        await Assert.ThrowsAsync(expected, () => client.Topics.DeleteAsync("t"));
    }

    private static async Task ForwardAsync(TcpListener balancer, IPEndPoint node, CancellationToken ended)
    {
        using TcpClient front = await balancer.AcceptTcpClientAsync(ended);
        using var back = new TcpClient();
        await back.ConnectAsync(node, ended);
        await Task.WhenAll(
            front.GetStream().CopyToAsync(back.GetStream(), ended),
            back.GetStream().CopyToAsync(front.GetStream(), ended),
            ForwardAsync(balancer, node, ended));
    }

    private static async Task FailAsync(HttpContext context, string fault)
    {
        context.Response.ContentType = "application/grpc";
        switch (fault)
        {
            case "protocol error" or "internal error":
                context.Features.GetRequiredFeature<IHttpResetFeature>().Reset(fault == "protocol error" ? 1 : 2);
                break;
            case "status 500" or "status 408":
                context.Response.StatusCode = fault == "status 500" ? 500 : 408;
                break;
            default:
                await context.Response.Body.WriteAsync(new byte[fault == "no trailers" ? 5 : 2]);
                break;
        }
    }

    private sealed class FailingHandler(bool writesRequest) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (writesRequest)
            {
                await request.Content!.CopyToAsync(Stream.Null, cancellationToken);
            }

            throw new HttpRequestException("the connection has ended");
        }
    }
}
