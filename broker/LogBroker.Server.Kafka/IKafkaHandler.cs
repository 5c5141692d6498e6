using System.Buffers;
using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>Handles the requests of one Kafka API. Thread-safe: connections share it.</summary>
public interface IKafkaHandler
{
    /// <summary>The API.</summary>
    KafkaApi Api { get; }

    /// <summary>The lowest version that is advertised to clients.</summary>
    short VersionMin { get; }

    /// <summary>The lowest version that is served.</summary>
    short ServedVersionMin => VersionMin;

    /// <summary>The highest version that is advertised to clients.</summary>
    short VersionMax { get; }

    /// <summary>
    /// Returns the response, or null to send none. Expected failures are error codes in the response. The connection does not start the
    /// next request until this completes or calls <see cref="KafkaCall.AllowNext"/>.
    /// </summary>
    /// <param name="body">The message without its header; valid until the returned task completes.</param>
    /// <param name="call">The request's context.</param>
    /// <exception cref="KafkaFormatException">The message is malformed, or must get no response: the connection is closed.</exception>
    ValueTask<IKafkaMessage?> HandleAsync(in ReadOnlySequence<byte> body, KafkaCall call);
}

/// <summary>Base class that parses the request and passes it to the API's handler.</summary>
internal abstract class KafkaHandler<TRequest, TResponse>(KafkaApi api, short versionMin, short versionMax) : IKafkaHandler
    where TRequest : IKafkaMessage<TRequest>
    where TResponse : class, IKafkaMessage
{
    public KafkaApi Api { get; } = api;

    public short VersionMin => versionMin;

    public virtual short ServedVersionMin => versionMin;

    public short VersionMax => versionMax;

    /// <summary>The ACL operations that this API requires.</summary>
    protected KafkaPermissions Permissions { get; } = KafkaPermissions.Of(api);

    public ValueTask<IKafkaMessage?> HandleAsync(in ReadOnlySequence<byte> body, KafkaCall call)
    {
        var reader = new KafkaReader(body, call.Client.Names);
        ValueTask<TResponse?> response = RespondAsync(TRequest.Read(ref reader, call.Version), call);
        return response.IsCompletedSuccessfully ? new ValueTask<IKafkaMessage?>(response.Result) : Wait(response);
    }

    /// <summary>Returns the response, or null to send none.</summary>
    protected abstract ValueTask<TResponse?> RespondAsync(TRequest request, KafkaCall call);

    private static async ValueTask<IKafkaMessage?> Wait(ValueTask<TResponse?> response) => await response;
}
