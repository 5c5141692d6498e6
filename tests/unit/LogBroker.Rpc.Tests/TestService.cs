using Google.Protobuf;
using Grpc.Core;
using LogBroker.Rpc.Server;
using LogBroker.Rpc.Tests.Interop;

namespace LogBroker.Rpc.Tests;

/// <summary>grpc.testing.TestService, as grpc/doc/interop-test-descriptions.md demands it.</summary>
internal static class TestService
{
    private const string EchoInitial = "x-grpc-test-echo-initial";
    private const string EchoTrailing = "x-grpc-test-echo-trailing-bin";

    public static GrpcServices AddTo(GrpcServices services) => services
        .Unary(TestServiceMethods.EmptyCall, static (_, _) => Task.FromResult(new Empty()))
        .Unary(TestServiceMethods.UnaryCall, UnaryCall)
        .Unary(TestServiceMethods.CacheableUnaryCall, UnaryCall)
        .ServerStreaming(TestServiceMethods.StreamingOutputCall, StreamingOutputCall)
        .ClientStreaming(TestServiceMethods.StreamingInputCall, StreamingInputCall)
        .Duplex(TestServiceMethods.FullDuplexCall, FullDuplexCall)
        .Duplex(TestServiceMethods.HalfDuplexCall, HalfDuplexCall);

    private static async Task<SimpleResponse> UnaryCall(SimpleRequest request, ServerCallContext context)
    {
        await EchoMetadata(context);
        ThrowIfRequested(request.ResponseStatus);
        return new SimpleResponse { Payload = PayloadOf(request.ResponseSize) };
    }

    private static async Task StreamingOutputCall(
        StreamingOutputCallRequest request, Grpc.Core.IServerStreamWriter<StreamingOutputCallResponse> responses, ServerCallContext context)
    {
        await EchoMetadata(context);
        await Respond(request, responses, context);
    }

    private static async Task<StreamingInputCallResponse> StreamingInputCall(
        Grpc.Core.IAsyncStreamReader<StreamingInputCallRequest> requests, ServerCallContext context)
    {
        await EchoMetadata(context);
        var size = 0;
        await foreach (var request in requests.ReadAllAsync(context.CancellationToken))
        {
            size += request.Payload.Body.Length;
        }

        return new StreamingInputCallResponse { AggregatedPayloadSize = size };
    }

    private static async Task FullDuplexCall(
        Grpc.Core.IAsyncStreamReader<StreamingOutputCallRequest> requests,
        Grpc.Core.IServerStreamWriter<StreamingOutputCallResponse> responses,
        ServerCallContext context)
    {
        await EchoMetadata(context);
        while (await requests.MoveNext(context.CancellationToken))
        {
            await Respond(requests.Current, responses, context);
        }
    }

    private static async Task HalfDuplexCall(
        Grpc.Core.IAsyncStreamReader<StreamingOutputCallRequest> requests,
        Grpc.Core.IServerStreamWriter<StreamingOutputCallResponse> responses,
        ServerCallContext context)
    {
        await EchoMetadata(context);
        var all = new List<StreamingOutputCallRequest>();
        await foreach (var request in requests.ReadAllAsync(context.CancellationToken))
        {
            all.Add(request);
        }

        foreach (var request in all)
        {
            await Respond(request, responses, context);
        }
    }

    private static async Task Respond(
        StreamingOutputCallRequest request, Grpc.Core.IServerStreamWriter<StreamingOutputCallResponse> responses, ServerCallContext context)
    {
        ThrowIfRequested(request.ResponseStatus);
        foreach (var parameters in request.ResponseParameters)
        {
            if (parameters.IntervalUs > 0)
            {
                using var timer = new PeriodicTimer(TimeSpan.FromMicroseconds(Math.Max(1000, parameters.IntervalUs)));
                await timer.WaitForNextTickAsync(context.CancellationToken);
            }
            await responses.WriteAsync(new StreamingOutputCallResponse { Payload = PayloadOf(parameters.Size) });
        }
    }

    private static async Task EchoMetadata(ServerCallContext context)
    {
        if (context.RequestHeaders.GetValueBytes(EchoTrailing) is { } trailing)
        {
            context.ResponseTrailers.Add(EchoTrailing, trailing);
        }

        if (context.RequestHeaders.GetValue(EchoInitial) is { } initial)
        {
            await context.WriteResponseHeadersAsync(new Grpc.Core.Metadata { { EchoInitial, initial } });
        }
    }

    private static void ThrowIfRequested(EchoStatus? status)
    {
        if (status is { Code: not 0 })
        {
            throw new RpcException(new Status((StatusCode)status.Code, status.Message));
        }
    }

    private static Payload PayloadOf(int size) => new() { Body = UnsafeByteOperations.UnsafeWrap(new byte[size]) };
}
