using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http.Features;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Passes a call's requests from Kestrel to Grpc.AspNetCore, one message at a time. Refuses a message whose prefix is invalid or over the
/// size limit, and reports how long the client keeps the call waiting. Data that arrived together is released after its last message is
/// consumed, which reopens the client's window. Follows the client's switch markers to the direct connection (<see cref="DirectProtocol"/>)
/// and back. One reader at a time.
/// </summary>
internal sealed class RequestPipe(PipeReader http2, ServerCall call) : PipeReader, IRequestBodyPipeFeature
{
    private readonly bool _isStream = call.Method.Type is Grpc.Core.MethodType.ClientStreaming or Grpc.Core.MethodType.DuplexStreaming;
    private readonly PipeReader _http2 = http2;
    private PipeReader _input = http2;
    private ReadOnlySequence<byte> _held;
    private bool _isHolding;
    private bool _isCompleted;
    private bool _isWithinMessage;
    private bool _hasReadSingleRequest;
    private volatile bool _hasSwitched;

    /// <summary>True once the client has switched to the direct connection, which proves that it opened it. Any thread.</summary>
    public bool HasSwitched => _hasSwitched;

    /// <summary>The largest message, in bytes. A change applies from the next message on.</summary>
    public int MessageBytesMax { get; set; } = call.Options.ReceiveBytesMax;

    PipeReader IRequestBodyPipeFeature.Reader => this;

    private bool IsDirect => _input != _http2;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (_isHolding && !TrySwitch())
        {
            return new(CheckedResult());
        }

        ThrowIfForced();
        if (_hasReadSingleRequest)
        {
            // Grpc.AspNetCore would wait for the client's end of stream, which costs the call another wake-up.
            return new(new ReadResult(default, isCanceled: false, isCompleted: true));
        }

        try
        {
            var read = _input.ReadAsync(cancellationToken);
            return read.IsCompletedSuccessfully ? HoldAndRead(read.Result, cancellationToken) : WaitAsync(read, cancellationToken);
        }
        catch (Exception e) when (IsConnectionLoss(e))
        {
            throw OnConnectionLost();
        }
    }

    public override bool TryRead(out ReadResult result)
    {
        if (!_isHolding && _input.TryRead(out var read))
        {
            Hold(read);
        }

        result = _isHolding && !TrySwitch() ? CheckedResult() : default;
        return _isHolding;
    }

    public override void AdvanceTo(SequencePosition consumed)
    {
        if (!_isHolding)
        {
            return;
        }

        // Grpc.AspNetCore calls this after a whole message.
        _isWithinMessage = false;
        _hasReadSingleRequest = !_isStream;
        call.Waits.OnMessageRead();
        _held = _held.Slice(consumed);
        if (_held.IsEmpty)
        {
            ReleaseBuffer();
        }
    }

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _isWithinMessage = !_held.Slice(consumed).IsEmpty;
        _isHolding = false;
        _held = default;
        _input.AdvanceTo(consumed, examined);
    }

    /// <summary>Returns unread data to Kestrel.</summary>
    public void ReleaseBuffer()
    {
        if (_isHolding)
        {
            _isHolding = false;
            _input.AdvanceTo(_held.Start);
            _held = default;
        }
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> WaitAsync(ValueTask<ReadResult> read, CancellationToken cancellationToken)
    {
        if (!_isStream)
        {
            call.Waits.BeginMessageWait(call.StartedAt);
        }
        else if (_isWithinMessage)
        {
            call.Waits.BeginMessageWait(call.Options.TimeProvider.GetTimestamp());
        }
        else
        {
            call.Waits.BeginIdleWait(call.Options.TimeProvider.GetTimestamp());
        }

        try
        {
            return await HoldAndRead(await read, cancellationToken);
        }
        catch (Exception e) when (IsConnectionLoss(e))
        {
            // The client has reset the stream, or the connection is lost.
            throw OnConnectionLost();
        }
    }

    private bool IsConnectionLoss(Exception e) => IsDirect ? DirectConnection.IsConnectionLoss(e) : e is IOException;

    private OperationCanceledException OnConnectionLost() => IsDirect ? call.OnDirectLost() : call.CancelAndGetException();

    private ValueTask<ReadResult> HoldAndRead(in ReadResult read, CancellationToken cancellationToken)
    {
        Hold(read);
        return ReadAsync(cancellationToken);
    }

    private void Hold(in ReadResult read)
    {
        _held = read.Buffer;
        _isHolding = true;
        _isCompleted |= read.IsCompleted;
        ThrowIfForced();
        if (_isCompleted && IsDirect)
        {
            // The request stream may end only on HTTP/2. Otherwise a broken direct connection would look like a normal end.
            throw OnConnectionLost();
        }
    }

    /// <summary>Follows a switch marker, if one comes next. A call switches once each way; a further marker is a bad message.</summary>
    private bool TrySwitch()
    {
        if (call.Direct is not { } direct
            || _held.Length < GrpcProtocol.PrefixBytes
            || !new SequenceReader<byte>(_held).IsNext(DirectProtocol.SwitchFlag)
            || (HasSwitched && !IsDirect))
        {
            return false;
        }

        AdvanceTo(_held.GetPosition(GrpcProtocol.PrefixBytes));
        ReleaseBuffer();
        _input = IsDirect ? _http2 : direct.Input;
        _isCompleted = false;
        _hasSwitched = true;
        return true;
    }

    /// <summary>Checks the prefix of the first message, which may be incomplete, and returns the held buffer.</summary>
    private ReadResult CheckedResult()
    {
        if (_held.Length >= GrpcProtocol.PrefixBytes)
        {
            try
            {
                MessagePrefix.Read(_held, MessageBytesMax);
            }
            catch (RpcException e)
            {
                throw e.ToGrpcCoreException();
            }
        }

        return new ReadResult(_held, isCanceled: false, _isCompleted);
    }

    private void ThrowIfForced()
    {
        if (call.Forced is not null)
        {
            throw call.CancelAndGetException();
        }
    }
}
