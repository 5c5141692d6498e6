using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>
/// SaslHandshake: the client chooses a mechanism. In version 0, the SASL tokens that follow are bare: they have no request header.
/// </summary>
internal sealed class SaslHandshakeHandler() : KafkaHandler<SaslHandshakeRequest, SaslHandshakeResponse>(KafkaApi.SaslHandshake, 0, 1)
{
    protected override ValueTask<SaslHandshakeResponse?> RespondAsync(SaslHandshakeRequest request, KafkaCall call) =>
        new(call.Client.Auth.BeginHandshake(request.Mechanism, tokensHaveNoHeader: call.Version == 0));
}
