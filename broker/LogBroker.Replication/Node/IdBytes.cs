using Google.Protobuf;

namespace LogBroker.Replication;

/// <summary>Converts ids to and from their 16 big-endian bytes in Protobuf messages.</summary>
public static class IdBytes
{
    public static ByteString ToBytes(this Guid id) => UnsafeByteOperations.UnsafeWrap(id.ToByteArray(bigEndian: true));

    /// <exception cref="ArgumentException">The length is wrong.</exception>
    public static Guid ToId(this ByteString bytes) => new(bytes.Span, bigEndian: true);

    public static Guid ToIdOrEmpty(this ByteString bytes) => bytes.Length == 16 ? bytes.ToId() : Guid.Empty;
}
