using System.Security.Cryptography;
using System.Text;

namespace LogBroker.Metadata;

/// <summary>The credential that a server stores for a password (RFC 5802, section 3). Immutable.</summary>
public sealed record ScramCredential(byte[] Salt, int Iterations, byte[] StoredKey, byte[] ServerKey)
{
    /// <summary>Compares by content, because a node that loads a snapshot of the metadata makes new objects.</summary>
    public bool IsSameAs(ScramCredential? other) => ReferenceEquals(this, other)
        || (other is not null && Salt.AsSpan().SequenceEqual(other.Salt) && StoredKey.AsSpan().SequenceEqual(other.StoredKey));
}

/// <summary>SCRAM with one hash function. Passwords are hashed as their UTF-8 bytes, as in Kafka. Immutable.</summary>
/// <param name="Number">Kafka's id of the mechanism. It is written to the metadata log.</param>
/// <param name="Name">Its name in SASL.</param>
/// <param name="Algorithm">The hash function.</param>
public sealed record ScramMechanism(sbyte Number, string Name, HashAlgorithmName Algorithm)
{
    /// <summary>The fewest iterations that Kafka's clients accept.</summary>
    public const int IterationsMin = 4_096;

    /// <summary>The most iterations that Kafka's clients accept.</summary>
    public const int IterationsMax = 16_384;

    /// <summary>Iterations of credentials that the broker derives.</summary>
    public const int IterationsDefault = 8_192;

    /// <summary>Length of salts that the broker generates.</summary>
    public const int SaltBytes = 24;

    /// <summary>Both mechanisms.</summary>
    public static IReadOnlyList<ScramMechanism> All { get; } =
        [new(1, "SCRAM-SHA-256", HashAlgorithmName.SHA256), new(2, "SCRAM-SHA-512", HashAlgorithmName.SHA512)];

    /// <summary>Length of its hashes and keys.</summary>
    public int KeyBytes => Algorithm == HashAlgorithmName.SHA256 ? SHA256.HashSizeInBytes : SHA512.HashSizeInBytes;

    /// <summary>The mechanism of a number, or null.</summary>
    public static ScramMechanism? Find(sbyte number) => All.FirstOrDefault(mechanism => mechanism.Number == number);

    /// <summary>A credential with a new salt.</summary>
    public ScramCredential CredentialOf(string password) =>
        CredentialOf(password, RandomNumberGenerator.GetBytes(SaltBytes), IterationsDefault);

    /// <summary>
    /// A credential that keeps the salt of the one that it replaces, if that has the broker's format. A SCRAM client derives its proof from
    /// the current salt, so only then can a node recognize a proof of the previous password.
    /// </summary>
    public ScramCredential CredentialReplacing(ScramCredential? current, string password) =>
        current is { Salt.Length: SaltBytes, Iterations: IterationsDefault }
            ? CredentialOf(password, current.Salt, IterationsDefault)
            : CredentialOf(password);

    /// <summary>The credential of a password.</summary>
    public ScramCredential CredentialOf(string password, byte[] salt, int iterations) =>
        CredentialOf(Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, iterations, Algorithm, KeyBytes), salt, iterations);

    /// <summary>The credential of a password that a client has salted.</summary>
    public ScramCredential CredentialOf(byte[] saltedPassword, byte[] salt, int iterations) =>
        new(salt, iterations, Hash(Hmac(saltedPassword, "Client Key"u8)), Hmac(saltedPassword, "Server Key"u8));

    /// <summary>The RFC's H().</summary>
    public byte[] Hash(ReadOnlySpan<byte> bytes) => CryptographicOperations.HashData(Algorithm, bytes);

    /// <summary>The RFC's HMAC().</summary>
    public byte[] Hmac(ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes) => CryptographicOperations.HmacData(Algorithm, key, bytes);
}
