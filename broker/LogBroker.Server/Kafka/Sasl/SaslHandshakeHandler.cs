using LogBroker.Kafka;

namespace LogBroker.Server;

/// <summary>SaslHandshake: the client chooses a mechanism.</summary>
internal sealed class SaslHandshakeHandler() : KafkaHandler<SaslHandshakeRequest, SaslHandshakeResponse>(KafkaApi.SaslHandshake, 0, 1)
{
    /// <inheritdoc/>
    protected override ValueTask<SaslHandshakeResponse?> AnswerAsync(SaslHandshakeRequest request, KafkaCall call) =>
        new(call.Client.SignIn.Begin(request.Mechanism, isBare: call.Version == 0));
}
