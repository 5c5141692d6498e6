using System.Buffers;
using LogBroker.Client;

namespace LogBroker.Features.Tests.Handling;

/// <summary>Writes nothing, and completes when the test sets its result.</summary>
internal sealed class HangingSerializer : IRecordSerializer<string>
{
    public TaskCompletionSource<bool> Result { get; } = new();

    public ValueTask<bool> SerializeAsync(
        string value, IBufferWriter<byte> output, SerializerContext context, CancellationToken cancellationToken) => new(Result.Task);
}
