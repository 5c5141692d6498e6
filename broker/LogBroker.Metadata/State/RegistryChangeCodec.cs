using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Metadata;

/// <summary>Reads a change of the schema registry from the metadata log. Pure.</summary>
internal static class RegistryChangeCodec
{
    public static Result<MetadataRecord> Read(ReadOnlySpan<byte> body)
    {
        try
        {
            RegistryChange change = RegistryChange.Parser.ParseFrom(body);
            return change.ChangeCase == RegistryChange.ChangeOneofCase.None
                ? new BrokerError(ErrorCode.UnsupportedVersion, "a change of the schema registry is of an unknown kind")
                : new MetadataRecord.RegistryChanged(change);
        }
        catch (InvalidProtocolBufferException e)
        {
            return new BrokerError(ErrorCode.CorruptBatch, $"a change of the schema registry cannot be read: {e.Message}");
        }
    }
}
