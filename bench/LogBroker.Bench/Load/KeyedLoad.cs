using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Client;

namespace LogBroker.Bench.Load;

/// <summary>Writes records with keys, and reads a topic as a table: the newest value of each key counts.</summary>
internal static class KeyedLoad
{
    /// <summary>Writes the preload, cycling through the keys. Each key's newest value must be readable afterwards.</summary>
    public static async Task<ClientResult> PreloadAsync(LoadTarget target, CancellationToken cancellationToken)
    {
        Scenario scenario = target.Scenario;
        var source = new KeyedSource(scenario.Keys, scenario.ValueBytes);
        await WriteAsync(target, source, scenario.PreloadBytes / scenario.ValueBytes, cancellationToken);
        return new ClientResult
        {
            Client = LoadProgram.ClientName,
            RecordsAcknowledged = source.Keys,
            ValuesChecksum = source.Checksum,
        };
    }

    /// <summary>Writes this many records; all are acknowledged when it returns.</summary>
    /// <exception cref="LogBrokerException">A record was not acknowledged.</exception>
    public static async Task WriteAsync(LoadTarget target, KeyedSource source, long records, CancellationToken cancellationToken)
    {
        await using LogBrokerClient client = target.Connect();
        await using Producer producer = client.CreateProducer(target.ProducerOptions());
        for (long i = 0; i < records; i++)
        {
            (byte[] key, byte[] value) = source.Next();
            await producer.EnqueueAsync(target.Topic, new ProducerRecord(key, value), cancellationToken);
        }

        await producer.FlushAsync(cancellationToken);
    }

    /// <summary>Reads everything and compares the newest value of each key with what was written.</summary>
    public static async Task<VerifyResult> VerifyAsync(LoadTarget target, ClientResult? written, CancellationToken cancellationToken)
    {
        var newest = new Dictionary<UInt128, ulong>();
        await using LogBrokerClient client = target.Connect();
        await foreach (ConsumedRecord record in client.ReadAsync(
            target.Topic, Position.Start, until: Position.End, cancellationToken: cancellationToken))
        {
            newest[KeyOf(record.Key!.Value.Span)] = ValueChecksum.Of(record.Value!.Value.Span);
        }

        return VerifyLoad.Compare(written, newest.Count, newest.Values.Aggregate(0UL, static (sum, hash) => unchecked(sum + hash)));
    }

    private static UInt128 KeyOf(ReadOnlySpan<byte> key) => System.Buffers.Binary.BinaryPrimitives.ReadUInt128BigEndian(key);
}
