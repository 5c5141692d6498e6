using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Metadata;

/// <summary>Reads the metadata records whose body is one Protobuf message. Pure.</summary>
internal static class ProtobufRecords
{
    public static Result<MetadataRecord> ReadRegistryChange(ReadOnlySpan<byte> body) => Read(
        body, RegistryChange.Parser, "the schema registry",
        static change => change.ChangeCase == RegistryChange.ChangeOneofCase.None ? null : new MetadataRecord.RegistryChanged(change));

    public static Result<MetadataRecord> ReadArchiveChange(ReadOnlySpan<byte> body) => Read(
        body, ArchiveChange.Parser, "the archive",
        static change => change.ChangeCase == ArchiveChange.ChangeOneofCase.None ? null : new MetadataRecord.ArchiveChanged(change));

    private static Result<MetadataRecord> Read<T>(
        ReadOnlySpan<byte> body, MessageParser<T> parser, string subject, Func<T, MetadataRecord?> recordOf)
        where T : IMessage<T>
    {
        try
        {
            return recordOf(parser.ParseFrom(body)) is { } record
                ? record
                : new BrokerError(ErrorCode.UnsupportedVersion, $"a change of {subject} is of an unknown kind");
        }
        catch (InvalidProtocolBufferException e)
        {
            return new BrokerError(ErrorCode.CorruptBatch, $"a change of {subject} cannot be read: {e.Message}");
        }
    }
}
