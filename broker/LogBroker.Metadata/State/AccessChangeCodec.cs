using System.Buffers;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Encodes changes to users, ACLs and quotas as a metadata record body; see docs/internals/format.md for the layout. Pure.
/// </summary>
internal static class AccessChangeCodec
{
    private const sbyte Rule = 1;
    private const sbyte User = 2;
    private const sbyte Quota = 3;
    private const sbyte DecoyKey = 4;
    private const sbyte MirroredRule = 5;

    public static ReadOnlySpan<byte> Write(IReadOnlyList<AccessChange> changes)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new KafkaWriter(bytes);
        foreach (AccessChange change in changes)
        {
            Write(writer, change);
        }

        return bytes.WrittenSpan;
    }

    public static Result<MetadataRecord> Read(ReadOnlySpan<byte> body)
    {
        var reader = new KafkaReader(new ReadOnlySequence<byte>(body.ToArray()));
        var changes = new List<AccessChange>();
        try
        {
            while (reader.Consumed < body.Length)
            {
                changes.Add(Read(ref reader));
            }
        }
        catch (KafkaFormatException e)
        {
            return new BrokerError(ErrorCode.CorruptBatch, $"a change to users, ACLs or quotas cannot be read: {e.Message}");
        }

        return new MetadataRecord.AccessChanged(changes);
    }

    private static void Write(KafkaWriter writer, AccessChange change)
    {
        switch (change)
        {
            case AccessChange.OfRule(var rule, var isAdded) { MirrorSource: var source }:
                writer.Int8(source is null ? Rule : MirroredRule);
                writer.String(rule.Principal, isFlexible: false);
                writer.Int8((sbyte)rule.Operation);
                writer.Int8((sbyte)rule.Resource);
                writer.String(rule.Name, isFlexible: false);
                writer.Int8((sbyte)rule.Pattern);
                writer.String(rule.Host, isFlexible: false);
                writer.Int8((sbyte)rule.Permission);
                writer.Bool(isAdded);
                if (source is not null)
                {
                    writer.String(source, isFlexible: false);
                }

                break;
            case AccessChange.OfUser(var user, var mechanism, var credential):
                writer.Int8(User);
                writer.String(user, isFlexible: false);
                writer.Int8(mechanism.Number);
                writer.Bool(credential is not null);
                if (credential is not null)
                {
                    writer.Bytes(credential.Salt, isFlexible: false);
                    writer.Int32(credential.Iterations);
                    writer.Bytes(credential.StoredKey, isFlexible: false);
                    writer.Bytes(credential.ServerKey, isFlexible: false);
                }

                break;
            case AccessChange.OfQuota(var entity, var key, var value):
                writer.Int8(Quota);
                writer.String(entity.User, isFlexible: false);
                writer.String(entity.ClientId, isFlexible: false);
                writer.String(entity.Ip, isFlexible: false);
                writer.String(key, isFlexible: false);
                writer.Float64(value ?? 0);
                break;
            case AccessChange.OfDecoyKey(var key):
                writer.Int8(DecoyKey);
                writer.Bytes(key, isFlexible: false);
                break;
        }
    }

    private static AccessChange Read(ref KafkaReader reader) => reader.Int8() switch
    {
        Rule => ReadRule(ref reader),
        MirroredRule => ReadRule(ref reader) with { MirrorSource = reader.String(false) },
        User => new AccessChange.OfUser(
            reader.String(false),
            ScramMechanism.Find(reader.Int8()) ?? throw new KafkaFormatException("its SCRAM mechanism is not known"),
            reader.Bool() ? new ScramCredential(reader.Bytes(false), reader.Int32(), reader.Bytes(false), reader.Bytes(false)) : null),
        Quota => new AccessChange.OfQuota(
            new QuotaEntity(reader.NullableString(false), reader.NullableString(false), reader.NullableString(false)),
            reader.String(false),
            PositiveOrNull(reader.Float64())),
        DecoyKey => new AccessChange.OfDecoyKey(reader.Bytes(false)),
        var kind => throw new KafkaFormatException($"its kind {kind} is not known"),
    };

    private static AccessChange.OfRule ReadRule(ref KafkaReader reader) => new(
        new AccessRule(reader.String(false), (AccessOperation)reader.Int8(), (AccessResource)reader.Int8(), reader.String(false))
        {
            Pattern = (AccessPattern)reader.Int8(),
            Host = reader.String(false),
            Permission = (AccessPermission)reader.Int8(),
        },
        reader.Bool());

    private static double? PositiveOrNull(double value) => value > 0 ? value : null;
}
