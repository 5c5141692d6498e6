using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Google.Protobuf;

namespace LogBroker.Rpc;

/// <summary>
/// Reads responses from the body into one pooled array and parses them in place. A large array grows with the bytes that have arrived, not
/// to the length that a prefix merely declares. For one reader at a time.
/// </summary>
internal sealed class ResponseStreamReader<T>(ClientCall call, Marshaller<T> marshaller) : IAsyncStreamReader<T>
{
    private const int InitialBytes = 16 * 1024;

    /// <summary>Up to this size the array is allocated as the prefix requests; beyond it, it grows to four times what arrived.</summary>
    private const int TrustedBytesMax = 1024 * 1024;

    /// <summary>A larger array goes back to the pool when it is empty.</summary>
    private const int KeptBytesMax = 256 * 1024;

    private byte[] _array = [];
    private int _start;
    private int _end;

    /// <summary>The size of the next message including its prefix; 0 until the prefix has arrived.</summary>
    private int _frameBytes;

    /// <summary>The size of the previous message including its prefix.</summary>
    private int _lastFrameBytes;

    private Stream? _stream;
    private bool _isSwitchDue;

    public T Current { get; private set; } = default!;

    private bool IsDirect => call.Direct is { CarriesResponses: true };

    public ValueTask<bool> MoveNext(CancellationToken cancellationToken = default)
    {
        if (call.CurrentEnd is { Status.IsOk: false } end)
        {
            return ValueTask.FromException<bool>(end.ToException());
        }

        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<bool>(cancellationToken);
        }

        if (!TryRead(out var message))
        {
            return ReadAsync(cancellationToken);
        }

        Current = message;
        return new ValueTask<bool>(true);
    }

    public bool TryRead([MaybeNullWhen(false)] out T message)
    {
        message = default;
        try
        {
            var available = _end - _start;
            if (_frameBytes == 0)
            {
                if (available < GrpcProtocol.PrefixBytes)
                {
                    return false;
                }

                if (_array[_start] == DirectProtocol.SwitchFlag && call.Direct is { IsConnected: true })
                {
                    _start += GrpcProtocol.PrefixBytes;
                    _isSwitchDue = true;
                    return false;
                }

                _frameBytes = checked(MessagePrefix.Read(_array.AsSpan(_start), call.ReceiveBytesMax) + GrpcProtocol.PrefixBytes);
            }
            if (available < _frameBytes)
            {
                return false;
            }

            var bodyAt = _start + GrpcProtocol.PrefixBytes;
            var bodyBytes = _frameBytes - GrpcProtocol.PrefixBytes;
            _start += _frameBytes;
            _lastFrameBytes = _frameBytes;
            _frameBytes = 0;
            message = marshaller.TakesBody && bodyBytes >= marshaller.TakenBytesMin
                ? DeserializeOwned(bodyAt, bodyBytes)
                : marshaller.Deserialize(new ReadOnlySequence<byte>(_array, bodyAt, bodyBytes));
            call.Direct?.OnResponse();
            return true;
        }
        catch (RpcException exception)
        {
            call.End(exception.Status);
            throw;
        }
        catch (Exception exception) when (exception is InvalidProtocolBufferException or OverflowException)
        {
            call.End(new Status(StatusCode.Internal, $"A response of {call.Method.FullName} does not parse: {exception.Message}"));
            throw call.RequireEnd().ToException();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> ReadAsync(CancellationToken cancellationToken)
    {
        var registration = cancellationToken.CanBeCanceled
            ? cancellationToken.UnsafeRegister(static state => ((ClientCall)state!).End(Status.Cancelled), call)
            : default;
        try
        {
            if (call.CurrentEnd is { Status.IsOk: true })
            {
                return false;
            }

            _stream ??= await call.ResponseStreamAsync().ConfigureAwait(false);
            if (_stream is null)
            {
                return false;
            }

            while (true)
            {
                if (_isSwitchDue)
                {
                    _isSwitchDue = false;
                    _stream = await call.Direct!.SwitchResponsesAsync(_stream).ConfigureAwait(false);
                }

                // The end of the call closes a direct connection, so its reads need no token.
                var read = await _stream.ReadAsync(GetReadBuffer(), IsDirect ? default : call.Cancelled).ConfigureAwait(false);
                if (read == 0)
                {
                    return IsDirect ? throw new EndOfStreamException() : AtEnd();
                }

                _end += read;
                if (TryRead(out var message))
                {
                    Current = message;
                    return true;
                }
            }
        }
        catch (RpcException) when (!cancellationToken.IsCancellationRequested)
        {
            throw;
        }
        catch (Exception exception)
        {
            var failure = IsDirect ? await call.Direct!.FailAsync(exception).ConfigureAwait(false) : call.Fail(exception);
            cancellationToken.ThrowIfCancellationRequested();
            throw failure;
        }
        finally
        {
            registration.Unregister();
        }
    }

    private bool AtEnd()
    {
        var end = call.CurrentEnd ?? call.EndByTrailers(partialMessage: _end > _start);
        ReturnArray();
        return end.Status.IsOk ? false : throw end.ToException();
    }

    /// <summary>
    /// Returns the space for the next read. For a large message it reads no more than that message (or the size of the previous one), so
    /// that large messages of equal size are never moved within the array.
    /// </summary>
    private Memory<byte> GetReadBuffer()
    {
        var available = _end - _start;
        if (available == 0)
        {
            _start = _end = 0;
            if (_array.Length > KeptBytesMax)
            {
                ReturnArray();
            }
        }
        var wanted = Math.Max(_frameBytes, available + 1);
        var capacity = Math.Max(InitialBytes, Math.Min(
            wanted, Math.Max(TrustedBytesMax, (int)Math.Min(Array.MaxLength, 4L * Math.Max(available, _lastFrameBytes)))));
        if (_array.Length < capacity)
        {
            var grown = marshaller.ResponseBuffers.Rent(capacity);
            _array.AsSpan(_start, available).CopyTo(grown);
            ReturnArray();
            _array = grown;
            _end = available;
        }
        else if (_array.Length - _start < capacity)
        {
            _array.AsSpan(_start, available).CopyTo(_array);
            _start = 0;
            _end = available;
        }
        var expected = _frameBytes > 0 ? _frameBytes : _lastFrameBytes;
        var space = _array.AsMemory(_end);
        return expected > InitialBytes && expected > available && expected - available < space.Length
            ? space[..(expected - available)]
            : space;
    }

    /// <summary>Gives the marshaller an array with the message. A small message is copied, or it would keep a large array alive.</summary>
    private T DeserializeOwned(int at, int bytes)
    {
        if (bytes >= _array.Length / 2)
        {
            return marshaller.DeserializeTaken(DetachArray(), at, bytes);
        }

        byte[] copy = marshaller.ResponseBuffers.Rent(bytes);
        _array.AsSpan(at, bytes).CopyTo(copy);
        return marshaller.DeserializeTaken(copy, 0, bytes);
    }

    /// <summary>Hands over the array, and copies the bytes after the message to a new one.</summary>
    private byte[] DetachArray()
    {
        var detached = _array;
        var left = detached.AsSpan(_start, _end - _start);
        _array = left.IsEmpty ? [] : marshaller.ResponseBuffers.Rent(Math.Max(left.Length, InitialBytes));
        left.CopyTo(_array);
        _start = 0;
        _end = left.Length;
        return detached;
    }

    private void ReturnArray()
    {
        _start = _end = 0;
        if (_array.Length == 0)
        {
            return;
        }

        var array = _array;
        _array = [];
        marshaller.ResponseBuffers.Return(array);
    }
}
