using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace LogBroker.Schemas;

/// <summary>Computes the guid of a schema as Confluent's registry does (G6).</summary>
public static class SchemaGuid
{
    /// <summary>Returns the MD5 hash of the stored text and its references, in their order.</summary>
    public static Guid Of(string text, IEnumerable<(string Name, string Subject, int Version)> references)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
        hash.AppendData(Encoding.UTF8.GetBytes(text));
        Span<byte> number = stackalloc byte[sizeof(int)];
        foreach ((string name, string subject, int version) in references)
        {
            hash.AppendData(Encoding.UTF8.GetBytes(name));
            hash.AppendData(Encoding.UTF8.GetBytes(subject));
            BinaryPrimitives.WriteInt32BigEndian(number, version);
            hash.AppendData(number);
        }

        return new Guid(hash.GetHashAndReset(), bigEndian: true);
    }
}
