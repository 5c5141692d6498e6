using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using LogBroker.Kafka;
using LogBroker.KafkaWire;
using LogBroker.Rpc;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The result of a call: whether authentication or authorization failed, and the whole response as text.</summary>
internal sealed record CallOutcome(bool IsRefused, string Text);

/// <summary>Makes any call on any listener, as a given user or anonymously.</summary>
internal sealed partial class AnyCaller : IAsyncDisposable
{
    private readonly SecuredServer _secured;
    private readonly X509Certificate2? _own;
    private readonly GrpcChannel _channel;
    private readonly HttpClient _http;
    private KafkaConnection? _kafka;

    public AnyCaller(SecuredServer secured, string? user)
    {
        (_secured, _own) = (secured, user is null ? null : secured.Authority.Issue(user));
        (_channel, _http) = (secured.Channel(_own), secured.Http(_own));
    }

    public async Task<CallOutcome> GetAsync(string path)
    {
        using HttpResponseMessage response = await _http.GetAsync(path);
        return new(response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden,
            await response.Content.ReadAsStringAsync());
    }

    /// <summary>Treats every call as a bidirectional stream, as it is on the wire. Reads up to the status if the call ends.</summary>
    public async Task<CallOutcome> CallAsync(MethodDescriptor described, params IMessage[] requests)
    {
        Marshaller<Empty> any = Marshaller.Protobuf(Empty.Parser);
        using var call = _channel.Duplex(
            new Method<Empty, Empty>(
                MethodType.DuplexStreaming, described.Service.FullName, described.Name, any, any),
            new CallOptions(timeout: TestClient.CallTime));
        string text = "";
        try
        {
            foreach (IMessage request in requests)
            {
                await call.RequestStream.WriteAsync(Empty.Parser.ParseFrom(request.ToByteString()));
            }

            await call.RequestStream.CompleteAsync();
        }
        catch (RpcException)
        {
            // The call was refused before all requests were sent. The response stream has the status.
        }

        try
        {
            for (int i = 0; (described.Name != "Watch" || i == 0) && await call.ResponseStream.MoveNext(); i++)
            {
                text += call.ResponseStream.Current.ToByteString().ToStringUtf8();
            }

            return new(text.Contains("NOT_AUTHORIZED", StringComparison.Ordinal), text);
        }
        catch (RpcException e) when (e.StatusCode is not (StatusCode.Unknown or StatusCode.Unimplemented or StatusCode.DeadlineExceeded))
        {
            return new(e.StatusCode is StatusCode.PermissionDenied or StatusCode.Unauthenticated, e.Status.Detail);
        }
    }

    public async Task<CallOutcome> RequestAsync(KafkaApi api, IKafkaMessage request, short version)
    {
        KafkaConnection kafka = _kafka ??= await _secured.KafkaAsync(_own);
        try
        {
            var pending = (Task)typeof(KafkaConnection).GetMethod(nameof(KafkaConnection.RequestAsync))!
                .MakeGenericMethod(SampleRequests.TypeOf(api, "Response")).Invoke(kafka, [request, version, CancellationToken.None])!;
            await pending;
            string text = Show(pending.GetType().GetProperty("Result")!.GetValue(pending));
            return new(Refusal().IsMatch(text), text);
        }
        catch (EndOfStreamException) when (_own is null)
        {
            return new(true, "closed");
        }
        finally
        {
            if (_own is null)
            {
                _kafka = null;
                await kafka.DisposeAsync();
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _channel.DisposeAsync();
        await (_kafka?.DisposeAsync() ?? default);
    }

    private static string Show(object? value) => value switch
    {
        Array items => $"[{string.Join(',', items.Cast<object>().Select(Show))}]",
        KafkaRecords records => $"{records.Length} bytes",
        null or string or ValueType => $"{value}",
        _ => string.Concat(value.GetType().GetProperties().Select(field => $" {field.Name}={Show(field.GetValue(value))};")),
    };

    [GeneratedRegex(" (Partition)?ErrorCode=(29|30|31|53);")]
    private static partial Regex Refusal();
}
