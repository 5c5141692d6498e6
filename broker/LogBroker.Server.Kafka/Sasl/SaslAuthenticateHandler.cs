using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>SaslAuthenticate: one step of the exchange.</summary>
internal sealed class SaslAuthenticateHandler()
    : KafkaHandler<SaslAuthenticateRequest, SaslAuthenticateResponse>(KafkaApi.SaslAuthenticate, 0, 2)
{
    protected override async ValueTask<SaslAuthenticateResponse?> RespondAsync(SaslAuthenticateRequest request, KafkaCall call) =>
        await call.Client.Auth.StepAsync(request.AuthBytes, call.Aborted);
}
