using System.Security.Cryptography;
using System.Text;
using LogBroker.Kafka;
using LogBroker.Mirror.Source.Configuration;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Source.Client;

/// <summary>Authenticates a new connection. The broker's error text is never shown, because it may quote the client's message.</summary>
internal static class SaslAuthentication
{
    public static async Task RunAsync(BrokerConnection connection, SaslCredentials credentials, CancellationToken cancellation)
    {
        await HandshakeAsync(connection, credentials.Mechanism, cancellation);
        if (credentials.Mechanism == "PLAIN")
        {
            await SendAsync($"\0{credentials.User}\0{credentials.Password}");
            return;
        }

        var scram = new ScramClient(credentials, RandomNumberGenerator.GetHexString(32));
        string challenge = await SendAsync(scram.FirstMessage);
        scram.Verify(await SendAsync(scram.Respond(challenge)));

        async Task<string> SendAsync(string message)
        {
            long sentAtMs = Environment.TickCount64;
            var response = await connection.CallAsync<SaslAuthenticateResponse>(
                KafkaApi.SaslAuthenticate, new SaslAuthenticateRequest { AuthBytes = Encoding.UTF8.GetBytes(message) }, cancellation);
            if (response.ErrorCode != 0)
            {
                throw new SourceException(
                    SourceFailure.Authentication,
                    $"the source at {connection.Address} rejected the user name or password for {credentials.Mechanism}; "
                    + "check sasl.jaas.config, and that the user has a password for this sasl.mechanism");
            }

            if (response.SessionLifetimeMs > 0)
            {
                connection.ExpiresAtMs = sentAtMs + (response.SessionLifetimeMs / 5 * 4);
            }

            return Encoding.UTF8.GetString(response.AuthBytes);
        }
    }

    private static async Task HandshakeAsync(BrokerConnection connection, string mechanism, CancellationToken cancellation)
    {
        SaslHandshakeResponse? response = connection.Supports(KafkaApi.SaslHandshake)
            ? await connection.CallAsync<SaslHandshakeResponse>(
                KafkaApi.SaslHandshake, new SaslHandshakeRequest { Mechanism = mechanism }, cancellation)
            : null;
        if (response is not { ErrorCode: 0 })
        {
            string problem = response is { ErrorCode: (short)KafkaError.UnsupportedSaslMechanism, Mechanisms: [_, ..] offered }
                ? $"does not offer sasl.mechanism={mechanism}; it offers {string.Join(", ", offered.Select(ShownValue.Of))}"
                : "does not use SASL on this port; set security.protocol=PLAINTEXT or SSL, or name another port";
            throw new SourceException(SourceFailure.Protocol, $"the source at {connection.Address} {problem}");
        }
    }
}
