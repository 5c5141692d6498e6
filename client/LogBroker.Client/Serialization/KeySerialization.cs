using System.Buffers;
using System.Runtime.CompilerServices;

namespace LogBroker.Client;

/// <summary>
/// Lets <see cref="JsonSerde{T}"/> know that it is writing a key, also when an application's own serializer calls it. A key is always
/// written as its declared type, because its bytes decide the partition.
/// </summary>
internal static class KeySerialization
{
    /// <summary>Follows a serializer across its awaits. The box is cleared afterwards, because tasks that it started inherit it.</summary>
    private static readonly AsyncLocal<StrongBox<bool>> IsActiveInCall = new();

    /// <summary>For synchronous serializers, because setting an <see cref="AsyncLocal{T}"/> allocates.</summary>
    [ThreadStatic]
    private static bool _isActiveOnThread;

    public static bool IsActive => _isActiveOnThread || IsActiveInCall.Value is { Value: true };

    /// <summary>Returns a serializer that sets <see cref="IsActive"/>. Text, numbers and bytes hold no object, and need none.</summary>
    public static ISerializer<T> ForKeys<T>(this ISerializer<T> serializer) => serializer switch
    {
        _ when Serde.Find<T>() is not null => serializer,
        KeySerializer<T> or RecordKeySerializer<T> => serializer,
        IRecordSerializer<T> withContext => new RecordKeySerializer<T>(withContext),
        _ => new KeySerializer<T>(serializer),
    };

    private sealed class KeySerializer<T>(ISerializer<T> inner) : ISerializer<T>
    {
        public bool Serialize(T value, IBufferWriter<byte> output)
        {
            bool wasActive = _isActiveOnThread;
            _isActiveOnThread = true;
            try
            {
                return inner.Serialize(value, output);
            }
            finally
            {
                _isActiveOnThread = wasActive;
            }
        }
    }

    private sealed class RecordKeySerializer<T>(IRecordSerializer<T> inner) : IRecordSerializer<T>
    {
        public async ValueTask<bool> SerializeAsync(
            T value, IBufferWriter<byte> output, SerializerContext context, CancellationToken cancellationToken)
        {
            var isActive = new StrongBox<bool>(true);
            IsActiveInCall.Value = isActive;
            try
            {
                return await inner.SerializeAsync(value, output, context, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                isActive.Value = false;
            }
        }
    }
}
