using System.Buffers;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>A buffer for the key and then the value of one record; kept for the next one on the same thread.</summary>
internal sealed class SerializedRecord : IDisposable
{
    private const int KeptBytesMax = 256 * 1024;

    [ThreadStatic]
    private static SerializedRecord? _kept;

    public ArrayBufferWriter<byte> Output { get; } = new(1024);

    /// <summary>The headers that an <see cref="IRecordSerializer{T}"/> sees and changes.</summary>
    public List<RecordHeader> Headers => field ??= [];

    public static SerializedRecord Rent()
    {
        SerializedRecord rented = _kept ?? new SerializedRecord();
        _kept = null;
        return rented;
    }

    public ProducerRecord ToRecord(
        bool hasKey, int keyBytes, bool hasValue, int? partition, DateTimeOffset? timestamp, IReadOnlyList<RecordHeader>? headers)
    {
        ReadOnlyMemory<byte> written = Output.WrittenMemory;
        return new ProducerRecord
        {
            // A bare `null` would become empty memory: arrays convert to memory, and so does a null one.
            Key = hasKey ? written[..keyBytes] : default(ReadOnlyMemory<byte>?),
            Value = hasValue ? written[keyBytes..] : default(ReadOnlyMemory<byte>?),
            Partition = partition,
            Timestamp = timestamp,
            Headers = headers,
        };
    }

    public void Dispose()
    {
        if (Output.Capacity <= KeptBytesMax)
        {
            Output.ResetWrittenCount();
            _kept = this;
        }
    }
}
