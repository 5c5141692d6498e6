namespace LogBroker.Client;

/// <summary>The flow-control credit of one work stream, as the worker counts it.</summary>
internal sealed class StreamCredit
{
    private int _recentRecords;

    /// <summary>Records that the node may still deliver.</summary>
    public int Records { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The changes that the node has not been sent yet.</summary>
    public (int Records, int Bytes) Unsent { get; set; }

    /// <summary>The credit that the node's recent deliveries justify. It falls to 1 while the node is idle.</summary>
    public int Demand { get; set; }

    public void Grant(int records, int bytes)
    {
        Records += records;
        Bytes += bytes;
        Unsent = (Unsent.Records + records, Unsent.Bytes + bytes);
    }

    public void OnDelivery(int records, int bytes, int window)
    {
        Records -= records;
        Bytes -= bytes;
        _recentRecords = Math.Min(_recentRecords + records, window);
        Demand = Math.Min(Math.Max(Demand, 2 * _recentRecords), window);
    }

    public void OnTick()
    {
        Demand = Math.Max(Math.Max(Demand / 2, 2 * _recentRecords), 1);
        _recentRecords = 0;
    }
}

/// <summary>
/// Decides how many records a worker holds, and shares that window among its streams. The window is twice the concurrency, so that slow
/// jobs spread over all workers. It grows while calls are short, because every delivery waits for a commit. Not thread-safe.
/// </summary>
internal sealed class WorkerCredit(HandlerOptions options)
{
    private const int StreamBytesMax = 256 * 1024 * 1024;

    /// <summary>The window grows until it holds work for this long.</summary>
    private static readonly TimeSpan PrefetchTime = TimeSpan.FromMilliseconds(50);

    private readonly int _windowMax = options.HeldRecordsMax;
    private readonly List<StreamCredit> _streams = [];
    private int _growth;
    private int _turn;

    public int WindowMin { get; } = Math.Min(2 * options.Concurrency, options.HeldRecordsMax);

    /// <summary>The limit of held records plus credit. Each stream may exceed it by one record, so that none is starved.</summary>
    public int Window => WindowMin + _growth;

    public void Add(StreamCredit stream)
    {
        _streams.Add(stream);
        stream.Demand = Math.Max(WindowMin / _streams.Count, 1);
    }

    public void Remove(StreamCredit stream) => _streams.Remove(stream);

    public void OnCallEnded(TimeSpan duration)
    {
        bool isShort = (double)duration.Ticks * Window < (double)PrefetchTime.Ticks * options.Concurrency;
        _growth = isShort ? Math.Min(_growth + 1, _windowMax - WindowMin) : _growth * 7 / 8;
    }

    public void ResetWindow() => _growth = 0;

    /// <summary>Takes back the credit that a node does not use, or that the window no longer has space for.</summary>
    public void OnTick(int heldRecords)
    {
        foreach (StreamCredit stream in _streams)
        {
            stream.OnTick();
            int limit = Math.Min(LimitOf(stream), Math.Max(Window - heldRecords, 1));
            stream.Grant(stream.Records >= 2 * limit ? limit - stream.Records : 0, 0);
        }
    }

    public void RevokeAll()
    {
        foreach (var stream in _streams)
        {
            stream.Grant(-Math.Max(stream.Records, 0), 0);
        }
    }

    /// <summary>Shares the free part of the window evenly among the streams that can use more.</summary>
    public void Distribute(int heldRecords, long heldBytes)
    {
        int free = Window - heldRecords;
        long freeBytes = options.PendingBytesMax - heldBytes;
        if (free <= 0 || freeBytes <= 0 || _streams.Count == 0)
        {
            return;
        }

        int wanting = 0;
        foreach (StreamCredit stream in _streams)
        {
            free -= stream.Records;
            if (stream.Records < LimitOf(stream))
            {
                wanting++;
            }
        }

        long bytesEach = Math.Clamp(freeBytes / _streams.Count, 1, StreamBytesMax);
        _turn = (_turn + 1) % _streams.Count;
        for (int i = 0; i < _streams.Count; i++)
        {
            StreamCredit stream = _streams[(_turn + i) % _streams.Count];
            int lacking = LimitOf(stream) - stream.Records;
            int records = lacking <= 0 ? 0 : Math.Max(Math.Min(lacking, (free + wanting - 1) / wanting--), 1 - stream.Records);

            // Each grant starts a fetch in the broker, which is not worth it for a small addition.
            if (3 * records < stream.Records)
            {
                records = 0;
            }

            stream.Grant(records, stream.Bytes <= bytesEach / 2 ? (int)(bytesEach - stream.Bytes) : 0);
            free -= records;
        }
    }

    private int LimitOf(StreamCredit stream) => _streams.Count == 1 ? Window : Math.Min(stream.Demand, Window);
}
