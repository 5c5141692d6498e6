using LogBroker.Export;
using LogBroker.Export.Files;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Shows how <c>topic export</c> goes: its progress line, its warnings and its result. Thread-safe.</summary>
internal sealed class ExportReport : IExportObserver, IDisposable
{
    private const int WarningsMax = 10;

    private readonly Lock _lock = new();
    private readonly CommandContext _context;
    private readonly string _topic;
    private readonly string _url;
    private readonly ProgressLine? _progress;
    private readonly HashSet<string> _warnings = [];
    private long _offsetsAtStart;
    private long _offsets;
    private long _records;
    private long _files;
    private long _bytes;
    private long _undecoded;

    public ExportReport(CommandContext context, string topic, string url)
    {
        _context = context;
        _topic = topic;
        _url = url;
        _progress = ProgressLine.Start(context, () => (_offsets < _offsetsAtStart ? (double)_offsets / _offsetsAtStart : null, Exported));
    }

    private string Exported => $"{HumanSize.Counted(_records, "record")} in {HumanSize.Counted(_files, "file")}, {HumanSize.Bytes(_bytes)}";

    public void OnStart(long offsets) => _offsetsAtStart = offsets;

    public void OnProgress(long offsets) => Interlocked.Add(ref _offsets, offsets);

    public void OnFile(int records, long bytes)
    {
        Interlocked.Add(ref _records, records);
        Interlocked.Increment(ref _files);
        Interlocked.Add(ref _bytes, bytes);
    }

    public void OnUndecoded(UndecodedRecords records)
    {
        Interlocked.Add(ref _undecoded, records.Count);
        string reason = OutputText.EscapeControlChars(records.FirstReason);
        WarnOnce(reason, $"the record at {_topic}/{records.Partition}, offset {records.FirstOffset}, cannot be decoded: {reason}");
    }

    public void OnGap(int partition, long firstOffset, long nextOffset)
    {
        lock (_lock)
        {
            _context.ReportGap(_topic, partition, firstOffset, nextOffset);
        }
    }

    public void OnCommitFailed(string reason) => WarnOnce(reason, $"the group does not show the ends of the files: {reason}");

    /// <summary>Reports the result, and returns the exit code.</summary>
    public ExitCode Finish()
    {
        Dispose();
        var result = new OutputRecord
        {
            { "topic", _topic },
            { "url", _url },
            { "records", _records },
            { "files", _files },
            { "bytes", _bytes },
            { "undecoded", _undecoded },
        };
        _context.ReportResult(result, _files == 0 ? $"no new records for {_url}" : $"exported {Exported}, to {_url}");
        if (_undecoded == 0)
        {
            return ExitCode.Ok;
        }

        _context.Error(
            $"{HumanSize.Counted(_undecoded, "record")} could not be decoded; the column _error has the reasons",
            "their bytes are in _key_bytes and _value_bytes; if the topic has binary data without a schema, add --raw");
        return ExitCode.Partial;
    }

    public void Dispose() => _progress?.Dispose();

    private void WarnOnce(string reason, string message)
    {
        lock (_lock)
        {
            if (_warnings.Count < WarningsMax && _warnings.Add(reason))
            {
                _context.Info($"warning: {message}");
            }
        }
    }
}
