using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using LogBroker.Mirror.Source.Configuration;

namespace LogBroker.Mirror.Source.Client;

/// <summary>The client's side of one SCRAM exchange (RFC 5802). Like Kafka, it has no channel binding and no SASLprep.</summary>
internal sealed class ScramClient(SaslCredentials credentials, string nonce)
{
    private const string Header = "n,,";
    private const string HeaderBase64 = "biws";
    private const int IterationsMin = 4096;
    private const int IterationsMax = 1_000_000;

    private byte[] _serverSignature = [];

    public string FirstMessage => $"{Header}n={credentials.User.Replace("=", "=3D").Replace(",", "=2C")},r={nonce}";

    /// <summary>Returns the final message, with the proof.</summary>
    public string Respond(string challenge)
    {
        if (challenge.Split(',') is not [['r', '=', .. var nonces], ['s', '=', .. var salt], ['i', '=', .. var count], ..]
            || !nonces.StartsWith(nonce, StringComparison.Ordinal) || !Base64.IsValid(salt)
            || !int.TryParse(count, CultureInfo.InvariantCulture, out int iterations) || iterations is < IterationsMin or > IterationsMax)
        {
            throw new SourceException(
                SourceFailure.Authentication,
                $"the source's SCRAM challenge must have the client's nonce, a salt, and {IterationsMin} to {IterationsMax} iterations");
        }

        (HashAlgorithmName hash, int keyBytes) = credentials.Mechanism == "SCRAM-SHA-256"
            ? (HashAlgorithmName.SHA256, SHA256.HashSizeInBytes)
            : (HashAlgorithmName.SHA512, SHA512.HashSizeInBytes);
        byte[] Hmac(byte[] key, string text) => CryptographicOperations.HmacData(hash, key, Encoding.UTF8.GetBytes(text));

        string final = $"c={HeaderBase64},r={nonces}";
        string transcript = $"{FirstMessage[Header.Length..]},{challenge},{final}";
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(
            Encoding.UTF8.GetBytes(credentials.Password), Convert.FromBase64String(salt), iterations, hash, keyBytes);
        byte[] clientKey = Hmac(salted, "Client Key");
        byte[] proof = [.. clientKey.Zip(Hmac(CryptographicOperations.HashData(hash, clientKey), transcript), (a, b) => (byte)(a ^ b))];
        _serverSignature = Hmac(Hmac(salted, "Server Key"), transcript);
        return $"{final},p={Convert.ToBase64String(proof)}";
    }

    /// <summary>Checks that the server knows the user's credential.</summary>
    public void Verify(string final)
    {
        if (final.Split(',')[0] is not ['v', '=', .. var signature] || !Base64.IsValid(signature)
            || !CryptographicOperations.FixedTimeEquals(Convert.FromBase64String(signature), _serverSignature))
        {
            throw new SourceException(
                SourceFailure.Authentication, "the source's SCRAM signature is wrong, so it does not know the password; check its address");
        }
    }
}
