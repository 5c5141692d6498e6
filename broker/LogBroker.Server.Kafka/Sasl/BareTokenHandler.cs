using System.Buffers;
using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>A frame that is a SASL token and nothing else.</summary>
internal sealed class BareToken(byte[] bytes) : IKafkaMessage
{
    /// <summary>Writes the whole frame, with its size.</summary>
    public void Write(ref KafkaWriter writer, short version) => writer.Bytes(bytes, isFlexible: false);
}

/// <summary>Handles the raw tokens after SaslHandshake version 0. They have no error field, so an error closes the connection.</summary>
internal sealed class BareTokenHandler : IKafkaHandler
{
    public KafkaApi Api => KafkaApi.SaslAuthenticate;

    public short VersionMin => 0;

    public short VersionMax => 0;

    public ValueTask<IKafkaMessage?> HandleAsync(in ReadOnlySequence<byte> body, KafkaCall call) => RespondAsync(body.ToArray(), call);

    private static async ValueTask<IKafkaMessage?> RespondAsync(byte[] token, KafkaCall call) =>
        await call.Client.Auth.StepAsync(token, call.Aborted) is { ErrorCode: 0 } response ? new BareToken(response.AuthBytes) : null;
}
