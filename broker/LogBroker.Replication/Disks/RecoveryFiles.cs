using System.Buffers.Binary;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Storage;
using RecoveryDecision = LogBroker.Protocol.Peer.V1.RecoveryDecision;
using RecoveryRequest = LogBroker.Protocol.Peer.V1.RecoveryRequest;

namespace LogBroker.Replication;

/// <summary>
/// Stores the request and the decision of a recovery from a lost majority. Each file is a uint32 CRC-32C and a message of
/// <c>recovery.proto</c>. A crash leaves the old file or the new one.
/// </summary>
public sealed class RecoveryFiles(IDisk disk, string directory)
{
    private const string RequestName = "recovery.request";
    private const string DecisionName = "recovery.decision";

    internal string RequestPath => directory + "/" + RequestName;

    /// <summary>Null if there is none, or it is damaged.</summary>
    public RecoveryRequest? ReadRequest() => Read(RequestName) is { } bytes ? RecoveryRequest.Parser.ParseFrom(bytes) : null;

    /// <summary>Null if there is none, or it is damaged.</summary>
    internal RecoveryDecision? ReadDecision() => Read(DecisionName) is { } bytes ? RecoveryDecision.Parser.ParseFrom(bytes) : null;

    public void Write(RecoveryRequest request) => Write(RequestName, request);

    public void Write(RecoveryDecision decision) => Write(DecisionName, decision);

    public void DeleteRequest()
    {
        disk.DeleteFile(RequestPath);
        disk.SyncDirectory(directory);
    }

    private void Write(string name, IMessage message)
    {
        byte[] bytes = [0, 0, 0, 0, .. message.ToByteArray()];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Crc32C.Compute(bytes.AsSpan(sizeof(uint))));
        SmallFile.Replace(disk, directory, name, bytes);
    }

    private byte[]? Read(string name)
    {
        if (!disk.FileExists(directory + "/" + name))
        {
            return null;
        }

        using IDiskFile file = disk.Open(directory + "/" + name, DiskAccess.ReadOnly);
        var bytes = new byte[file.Length];
        bool isIntact = file.Read(0, bytes) > sizeof(uint)
            && BinaryPrimitives.ReadUInt32BigEndian(bytes) == Crc32C.Compute(bytes.AsSpan(sizeof(uint)));
        return isIntact ? bytes[sizeof(uint)..] : null;
    }
}
