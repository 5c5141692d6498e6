using Grpc.HealthCheck;
using Grpc.Reflection.V1;
using LogBroker.Rpc.Server;

namespace LogBroker.Rpc.Tests;

public sealed class ReflectionTests
{
    private static readonly Method<ServerReflectionRequest, ServerReflectionResponse> Info = Method.Create(
        ServerReflection.Descriptor, "ServerReflectionInfo", ServerReflectionRequest.Parser, ServerReflectionResponse.Parser);

    private static Task<TestServer> StartAsync() =>
        TestServer.StartAsync(
            offered: new GrpcServices { Health = new HealthServiceImpl(), ReflectedServices = () => [TestServiceMethods.Service] });

    [Fact]
    public async Task GrpcurlListsDescribesAndCalls()
    {
        var grpcurl = Peers.Require("grpcurl");
        await using var server = await StartAsync();
        var address = $"127.0.0.1:{server.Port}";

        var services = await RunAsync(grpcurl, "-plaintext", address, "list");
        Assert.Equal(
            [
                "grpc.health.v1.Health",
                "grpc.reflection.v1.ServerReflection",
                "grpc.reflection.v1alpha.ServerReflection",
                "grpc.testing.TestService",
            ],
            services.Split('\n', StringSplitOptions.RemoveEmptyEntries));

        var service = await RunAsync(grpcurl, "-plaintext", address, "describe", "grpc.testing.TestService");
        Assert.Contains("rpc FullDuplexCall ( stream .grpc.testing.StreamingOutputCallRequest )", service);
        var message = await RunAsync(grpcurl, "-plaintext", address, "describe", "grpc.testing.SimpleRequest");
        Assert.Contains(".grpc.testing.EchoStatus response_status = 7;", message);

        var response = await RunAsync(
            grpcurl, "-plaintext", "-d", """{"response_size": 3}""", address, "grpc.testing.TestService/UnaryCall");
        Assert.Contains("\"body\": \"AAAA\"", response);
    }

    [Fact]
    public async Task UnknownNamesGetAnErrorResponseInTheStream()
    {
        await using var server = await StartAsync();
        using var call = server.Channel.Duplex(Info);
        ServerReflectionRequest[] requests =
        [
            new() { FileContainingSymbol = "no.Such" },
            new() { FileByFilename = "no/such.proto" },
        ];
        foreach (var request in requests)
        {
            await call.RequestStream.WriteAsync(request);
            Assert.True(await call.ResponseStream.MoveNext());
            Assert.Equal((int)StatusCode.NotFound, call.ResponseStream.Current.ErrorResponse.ErrorCode);
        }
    }

    /// <summary>Status details travel as Any: without their types a client cannot show why it was refused.</summary>
    [Fact]
    public async Task TheStandardErrorDetailsAreDescribed()
    {
        await using var server = await StartAsync();
        using var call = server.Channel.Duplex(Info);
        await call.RequestStream.WriteAsync(new ServerReflectionRequest { FileContainingSymbol = "google.rpc.ErrorInfo" });
        Assert.True(await call.ResponseStream.MoveNext());
        Assert.NotEmpty(call.ResponseStream.Current.FileDescriptorResponse.FileDescriptorProto);
    }

    [Fact]
    public async Task AFileComesWithItsImports()
    {
        await using var server = await StartAsync();
        using var call = server.Channel.Duplex(Info);
        await call.RequestStream.WriteAsync(
            new ServerReflectionRequest { FileContainingSymbol = "grpc.testing.TestService.EmptyCall" });
        Assert.True(await call.ResponseStream.MoveNext());
        var files = call.ResponseStream.Current.FileDescriptorResponse.FileDescriptorProto;
        Assert.Equal(Interop.TestReflection.Descriptor.SerializedData, Assert.Single(files));
    }

    private static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var (exitCode, output) = await Peers.RunAsync(program, arguments);
        Assert.True(exitCode == 0, output);
        return output;
    }
}
