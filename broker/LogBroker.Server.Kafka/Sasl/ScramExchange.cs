using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using LogBroker.Metadata;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>SCRAM (RFC 5802) without channel binding. An unknown user fails at the same step as a wrong password.</summary>
internal sealed class ScramExchange(ScramMechanism scram, Passwords passwords, IPAddress host) : SaslExchange(scram.Name)
{
    private FirstRound? _firstRound;

    /// <summary>The server's part of the nonce.</summary>
    public string Nonce { get; init; } = RandomNumberGenerator.GetHexString(32);

    public override Task<(string Answer, AuthResult? Proof)> StepAsync(string message, CancellationToken cancellation) =>
        _firstRound is { } first ? FinishAsync(first, message, cancellation) : Task.FromResult(Begin(message));

    private (string, AuthResult?) Begin(string message)
    {
        if (message.Split(',') is not [("n" or "y") and var binding, var authzId, ['n', '=', .. var name], ['r', '=', .. var nonce], ..]
            || name.Length == 0 || nonce.Length == 0 || !ActsAs(authzId, Unescape(name)))
        {
            return Malformed("n,,n=USER,r=NONCE, for no other user");
        }

        string header = $"{binding},{authzId},";
        ScramCredential credential = passwords.Find(Unescape(name), scram);
        string response = $"r={nonce}{Nonce},s={Convert.ToBase64String(credential.Salt)},i={credential.Iterations}";
        _firstRound = new(
            Unescape(name), Convert.ToBase64String(Encoding.UTF8.GetBytes(header)), nonce, $"{message[header.Length..]},{response}");
        return (response, null);
    }

    private async Task<(string, AuthResult?)> FinishAsync(FirstRound first, string message, CancellationToken cancellation)
    {
        // librdkafka before 2.6.1, and so the kcat of most systems, sends its own part of the nonce twice.
        string whole = first.ClientNonce + Nonce;
        if (message.Split(',') is not [['c', '=', .. var binding], ['r', '=', .. var nonce], .., ['p', '=', .. var proof64]]
            || binding != first.Binding || (nonce != whole && nonce != first.ClientNonce + whole)
            || !Base64.IsValid(proof64, out int length) || length != scram.KeyBytes)
        {
            return Malformed("c=HEADER,r=NONCE,p=PROOF with the header and nonce of this exchange");
        }

        byte[] authBytes = Encoding.UTF8.GetBytes($"{first.Transcript},{message[..message.LastIndexOf(',')]}");
        byte[] StoredKeyOf(ScramCredential credential) =>
            scram.Hash([.. Convert.FromBase64String(proof64).Zip(scram.Hmac(credential.StoredKey, authBytes), (a, b) => (byte)(a ^ b))]);

        AuthResult proof = await passwords.CheckAsync(first.User, scram, StoredKeyOf, host, cancellation);
        return (proof.Identity?.Password is var (_, known)
            ? "v=" + Convert.ToBase64String(scram.Hmac(known.ServerKey, authBytes)) : "", proof);
    }

    /// <summary>The state after the first two messages.</summary>
    private sealed record FirstRound(string User, string Binding, string ClientNonce, string Transcript);
}
