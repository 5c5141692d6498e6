namespace LogBroker.Rpc.Server;

/// <summary>
/// The timestamps at which a call began waiting for the peer; 0 when it is not waiting. Set by the call's reader and writer when they
/// block, and read by the periodic timeout check of <see cref="CallRegistry"/>, which avoids a timer per message.
/// </summary>
internal sealed class CallWaits
{
    private long _messageSince;
    private long _idleSince;
    private long _flushSince;

    /// <summary>Start of the wait for the rest of a message.</summary>
    public long MessageSince => Volatile.Read(ref _messageSince);

    /// <summary>Start of the wait for the next message of a stream.</summary>
    public long IdleSince => Volatile.Read(ref _idleSince);

    /// <summary>Start of the wait for the client to read what was written.</summary>
    public long FlushSince => Volatile.Read(ref _flushSince);

    public void BeginMessageWait(long now)
    {
        if (_messageSince == 0)
        {
            Volatile.Write(ref _messageSince, now);
        }

        Volatile.Write(ref _idleSince, 0);
    }

    public void BeginIdleWait(long now)
    {
        if (_idleSince == 0)
        {
            Volatile.Write(ref _idleSince, now);
        }
    }

    public void OnMessageRead()
    {
        Volatile.Write(ref _messageSince, 0);
        Volatile.Write(ref _idleSince, 0);
    }

    public void BeginFlushWait(long now) => Volatile.Write(ref _flushSince, now);

    public void OnFlushed() => Volatile.Write(ref _flushSince, 0);
}
