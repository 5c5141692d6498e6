using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>
/// Scans the log while workers want more records than are ready (Q13), and scans it again for parked keys (Q16). One scan runs at a time.
/// Used only from the partition's loop.
/// </summary>
internal sealed class QueueScanner(
    QueueNode node, PartitionReplica replica, QueueMachine machine, DeliveryReader reader, WaitingFetches fetches, Action onScanned)
{
    private const int ScansPerPollMax = 4;
    private const int ScanBytesMax = 1024 * 1024;
    private const int ScanOffsetsMin = 256;

    private readonly FilteredScans _filtered = new(node, replica);
    private RecordScan? _scanned;
    private string _filter = ""; // of the last scan that was started
    private bool _isScanning;
    private bool _isRescan;

    /// <summary>Why the last scan failed; null after a success.</summary>
    public string? Problem { get; private set; }

    /// <summary>True if the log has records that the cursor may pass now.</summary>
    public bool HasBacklog => State.Head.Cursor < RecordScan.EndOf(replica, machine.Config) && !node.IsMemoryFull(State.MemoryBytes);

    /// <summary>True if scans may still make records ready.</summary>
    public bool IsActive => _isScanning || _scanned is not null;

    /// <summary>True if a finished scan could be applied, but the last poll had reached its limit of scans.</summary>
    public bool NeedsPoll => _scanned is not null && !State.IsWriteHalfFull;

    private QueueState State => machine.State;

    public void Poll(int demand)
    {
        // A due record that has not been offered yet must not be overtaken by a later record of its key.
        for (int i = 0; i < ScansPerPollMax && !_isScanning && !State.IsWriteHalfFull && State.Order.NextDueMs > machine.NowMs; i++)
        {
            if (!TryApplyScanned() || demand == 0 || !TryStart(demand - State.Order.ReadyCount))
            {
                return;
            }
        }
    }

    private bool TryStart(int missing)
    {
        long cursor = State.Head.Cursor;
        long end = RecordScan.EndOf(replica, machine.Config);
        long from = machine.Cursor.RescanFrom ?? cursor;
        _isRescan = from < cursor;
        _filter = machine.Config.Filter;
        if (_isRescan)
        {
            (_filter, long until) = machine.Cursor.Filters.At(from);
            end = Math.Min(end, Math.Min(cursor, until));
        }

        if (from >= end || (!_isRescan && (missing <= 0 || !HasBacklog)) || (_filter.Length > 0 && node.OpenFilter is null))
        {
            return false;
        }

        _isScanning = true;
        QueueConfig config = machine.Config;
        if (config.ObeysExpiry && node.Feature.Unsupported is not null)
        {
            config = config with { ObeysExpiry = false }; // Q29
        }

        if (_filter.Length > 0)
        {
            _filtered.Start(_filter, config, from, end, ScanBytesMax, OnScanned);
            return true;
        }

        bool findsFewReady = _isRescan || State.Parked.Count > 0 || State.Entries.CountOf(QueueEntryState.Scheduled) > ScanOffsetsMin;
        int bytes = findsFewReady ? ScanBytesMax : reader.BytesOf(Math.Max(missing, ScanOffsetsMin), ScanBytesMax);
        var scan = new RecordScan(config, from, State.Settings.ScanRecordsMax);
        bool isSlow = reader.DecompressesMuch || replica.Log.IsProbablyCold(new Offset(from), bytes);
        SliceReads.Run(replica, isSlow, () => scan.Run(replica, end, bytes), OnScanned, from);
        return true;
    }

    private void OnScanned(RecordScan scan)
    {
        _scanned = scan;
        _isScanning = false;
        onScanned();
    }

    /// <summary>Holds up the scans until expiry times may be stored (Q29). After a failure, the next scan tries again.</summary>
    private void UseFeature()
    {
        _isScanning = true;
        replica.Context.Env.Threads.Start(async () =>
        {
            BrokerError? error = await node.Feature.Use();
            replica.Post(() =>
            {
                Problem = error is null ? null : $"a record that expires waits for the controller: {error.Message}";
                _isScanning = false;
                onScanned();
            });
        });
    }

    /// <summary>Returns false if the scan has failed or must be repeated; a later poll tries again.</summary>
    private bool TryApplyScanned()
    {
        using RecordScan? scan = _scanned;
        _scanned = null;
        if (scan is null || scan.From < replica.Context.KnownStart?.Value || (!_isRescan && _filter != machine.Config.Filter))
        {
            return true;
        }

        if (scan.HasExpiries && !node.Feature.IsInUse)
        {
            UseFeature();
            return false;
        }

        Problem = scan.Error?.Message;
        reader.DecompressesMuch = scan.HasDecompressedMuch;
        if (scan.Error is null && _isRescan)
        {
            machine.Cursor.Rescan(scan.Records, scan.From, scan.Next, machine.NowMs);
        }
        else if (scan.Error is null)
        {
            reader.RecordBytes = scan.RecordBytes;
            if (reader.Recent.HasChecksums)
            {
                reader.Recent.ForgetBefore(State.Start);
            }

            machine.Cursor.Advance(scan.Records, scan.Next, scan.Epoch, machine.NowMs, _filter, scan.Filtered);
            if (scan.Filtered > 0)
            {
                fetches.OnFiltered((long)scan.Filtered * scan.RecordBytes);
            }
        }

        return scan.Error is null;
    }
}
