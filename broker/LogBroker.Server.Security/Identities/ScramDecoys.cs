using System.Buffers.Binary;
using System.Numerics;
using System.Security.Cryptography;
using System.Text;
using LogBroker.Metadata;

namespace LogBroker.Server.Security;

/// <summary>
/// Credentials for users that do not exist. SCRAM sends salt and iterations before the client authenticates, and the tools that create
/// users differ in both, so an unusual format would reveal that a user does not exist. Decoys therefore mimic the formats of the real
/// credentials, in the same proportions and identically on all nodes. Immutable.
/// </summary>
internal sealed class ScramDecoys(AccessState state)
{
    private const string Base36 = "0123456789abcdefghijklmnopqrstuvwxyz";

    /// <summary>A salt of Kafka's Java client is a random number of this many bits in base 36, so its length varies.</summary>
    private const int JavaSaltBits = 130;

    private static readonly string[] Alphabets = [Base36[..16], Base36, Base36 + "ABCDEFGHIJKLMNOPQRSTUVWXYZ"];
    private static readonly Format DefaultFormat = new(ScramMechanism.IterationsDefault, ScramMechanism.SaltBytes, null);

    private readonly KeyValuePair<Formats, int>[] _userCounts =
        [.. state.Credentials.Keys.Select(key => key.User).Distinct().CountBy(user => FormatsOf(state, user)!)];

    /// <summary>True when these decoys are still valid for another state.</summary>
    public bool IsFor(AccessState other) => other.Credentials == state.Credentials && other.DecoyKey == state.DecoyKey;

    /// <summary>A credential that no password matches.</summary>
    public ScramCredential For(string user, ScramMechanism mechanism)
    {
        byte[] name = Encoding.UTF8.GetBytes(user);
        byte[] seed = HMACSHA384.HashData(state.DecoyKey, name);
        Formats chosen = _userCounts.Length == 0
            ? new(DefaultFormat, DefaultFormat)
            : _userCounts.MaxBy(users => ScoreOf(seed, users.Key, users.Value)).Key;
        Formats formats = FormatsOf(state, user) ?? chosen;
        Format format = mechanism == ScramMechanism.All[0] ? formats.Sha256 : formats.Sha512;
        byte[] more = HKDF.Expand(HashAlgorithmName.SHA384, seed, AccessChecks.NameBytesMax, [(byte)mechanism.Number]);
        byte[] key = RandomNumberGenerator.GetBytes(mechanism.KeyBytes);
        return new(SaltOf(format, [.. mechanism.Hmac(state.DecoyKey, name), .. more]), format.Iterations, key, key);
    }

    /// <summary>Weighted rendezvous hashing: a new user changes the decoys of as few names as possible.</summary>
    private static double ScoreOf(byte[] seed, Formats formats, int users)
    {
        uint hash = BinaryPrimitives.ReadUInt32BigEndian(HMACSHA256.HashData(seed, Encoding.UTF8.GetBytes(formats.ToString())));
        return Math.Log((hash + 1.0) / (uint.MaxValue + 2.0)) / users;
    }

    private static Formats? FormatsOf(AccessState state, string user) =>
        state.MechanismsOf(user).Select(mechanism => FormatOf(state.Credentials[(user, mechanism)])).ToArray() is [var first, ..] all
            ? new(first, all[^1])
            : null;

    private static Format FormatOf(ScramCredential credential)
    {
        string? alphabet = Array.Find(Alphabets, letters => Array.TrueForAll(credential.Salt, one => letters.Contains((char)one)));
        bool isJava = alphabet == Base36 && credential.Salt.Length is >= 22 and <= 26;
        return new(credential.Iterations, isJava ? null : credential.Salt.Length, alphabet);
    }

    private static byte[] SaltOf(Format format, byte[] random)
    {
        if (format.SaltBytes is { } length)
        {
            return Array.ConvertAll(random[..length], one => format.Alphabet is { } letters ? (byte)letters[one % letters.Length] : one);
        }

        var digits = new Stack<byte>();
        for (var rest = new BigInteger(random, isUnsigned: true) % (BigInteger.One << JavaSaltBits); rest > 0; rest /= Base36.Length)
        {
            digits.Push((byte)Base36[(int)(rest % Base36.Length)]);
        }

        return [.. digits];
    }

    /// <summary>The format of a credential. A null length means a salt as the Java client makes it; a null alphabet means binary.</summary>
    private sealed record Format(int Iterations, int? SaltBytes, string? Alphabet);

    /// <summary>The formats of one user's credentials. If the user has only one credential, both fields have its format.</summary>
    private sealed record Formats(Format Sha256, Format Sha512);
}
