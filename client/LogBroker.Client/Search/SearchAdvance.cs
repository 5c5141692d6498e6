using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>A search has moved on in one partition, past a match or past records without one.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="ResumeOffset">Where another search would continue.</param>
/// <param name="Match">The match, or null.</param>
internal readonly record struct SearchAdvance(int Partition, long ResumeOffset, ConsumedRecord? Match)
{
    /// <summary>The matches of a response, in offset order.</summary>
    public static IEnumerable<ConsumedRecord> MatchesOf(string topic, SearchResponse response)
    {
        for (ReadOnlyMemory<byte> rest = response.Batches.Memory; !rest.IsEmpty;)
        {
            BrokerError? error = RecordReader.TryOpen(rest, InflationBounds.BytesMax, out RecordReader reader);
            while (error is null && reader.MoveNext())
            {
                yield return new ConsumedRecord(topic, response.Partition, reader.Current);
            }

            if ((error ?? reader.Error) is { } fault)
            {
                throw new LogBrokerException(fault.Code, $"matches of {topic}-{response.Partition} cannot be read: {fault.Message}")
                {
                    Topic = topic,
                    Partition = response.Partition,
                };
            }

            rest = rest[reader.TotalBytes..];
        }
    }
}
