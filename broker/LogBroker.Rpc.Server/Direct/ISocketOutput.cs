using System.Runtime.InteropServices;

namespace LogBroker.Rpc.Server;

/// <summary>Implemented by the writer that <see cref="Marshaller{T}.SerializeAsync"/> gets, so that it can send without a copy.</summary>
public interface ISocketOutput
{
    /// <summary>Copying up to this many bytes, so that they go out with their header, is cheaper than another system call.</summary>
    const int CopiedBytesMax = 16 * 1024;

    /// <summary>
    /// The non-blocking socket of a plaintext direct connection, else null. After a flush, bytes may be sent to it, bypassing the writer.
    /// </summary>
    SafeHandle? PlainSocket { get; }
}
