namespace LogBroker.Kafka;

/// <summary>The header of every request.</summary>
/// <param name="Key">The key of the API, known or not.</param>
/// <param name="Version">The version of the message.</param>
/// <param name="CorrelationId">Echoed in the response header.</param>
/// <param name="ClientId">The client's name for itself, or null.</param>
public readonly record struct KafkaHeader(short Key, short Version, int CorrelationId, string? ClientId)
{
    /// <summary>Reads the header of a frame. For an unknown key or version, the reader stops after the client id.</summary>
    /// <exception cref="KafkaFormatException">The bytes are not a valid header.</exception>
    public static KafkaHeader Read(ref KafkaReader reader)
    {
        // The client id keeps its old form in flexible versions.
        var header = new KafkaHeader(reader.Int16(), reader.Int16(), reader.Int32(), reader.NullableString(isFlexible: false));
        if (KafkaApis.Find(header.Key) is { } api && header.Version >= api.FlexibleFrom)
        {
            reader.SkipTags();
        }

        return header;
    }

    /// <summary>Writes the header of a request.</summary>
    public void Write(ref KafkaWriter writer)
    {
        writer.Int16(Key);
        writer.Int16(Version);
        writer.Int32(CorrelationId);
        writer.String(ClientId, isFlexible: false);
        if (KafkaApis.Find(Key) is { } api && Version >= api.FlexibleFrom)
        {
            writer.Varint(0);
        }
    }

    /// <summary>Writes the header of the response to this request.</summary>
    public void WriteResponse(ref KafkaWriter writer)
    {
        writer.Int32(CorrelationId);

        // ApiVersions always uses the old header format, because the client may not know the broker's versions yet.
        if (Key != (short)KafkaApi.ApiVersions && KafkaApis.Find(Key) is { } api && Version >= api.FlexibleFrom)
        {
            writer.Varint(0);
        }
    }
}
