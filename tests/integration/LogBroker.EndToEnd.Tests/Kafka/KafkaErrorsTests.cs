using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Server.Kafka;
using LogBroker.TestKit;

namespace LogBroker.EndToEnd.Tests.Kafka;

/// <summary>Each kind of bad batch gets Kafka's error code, because clients decide by the code whether to retry.</summary>
public sealed class KafkaErrorsTests
{
    private static readonly BatchRules Rules = new(Limits.BatchBytesMax, TimestampType.CreateTime, long.MinValue, 1_000_000, true)
    {
        IsFromKafka = true,
    };

    [Fact]
    public void A_wrong_checksum_is_distinguished_from_a_malformed_batch()
    {
        Assert.Equal(KafkaError.CorruptMessage, Of(b => b[^1] ^= 1, isSealed: false));
        Assert.Equal(KafkaError.InvalidRecord, Of(b => b[BatchHeader.RecordsCountAt + 3] = 9));
        Assert.Equal(KafkaError.InvalidRecord, Of(b => b[BatchHeader.MagicAt] = 1));
        Assert.Equal(KafkaError.InvalidRecord, Of(b => b[BatchHeader.BaseOffsetAt + 7] = 1));
        Assert.Equal(KafkaError.InvalidRecord, Of(b => b[BatchHeader.AttributesAt + 1] = BatchHeader.ControlBit));
        Assert.Equal(KafkaError.UnsupportedCompressionType, Of(b => b[BatchHeader.AttributesAt + 1] = 7));
        Assert.Equal(KafkaError.InvalidRecord, KafkaErrors.Of(BatchValidator.Check(TestBatches.Of(1), Rules, out _)));
    }

    private static KafkaError Of(Action<byte[]> damage, bool isSealed = true)
    {
        byte[] batch = TestBatches.Keyed([("a", "1"), ("b", "2")]);
        damage(batch);
        if (isSealed)
        {
            BatchHeader.StampCrc(batch);
        }

        return KafkaErrors.Of(BatchMender.Check(batch, Rules, out _));
    }
}
