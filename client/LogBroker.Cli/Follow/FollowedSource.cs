using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.Win32.SafeHandles;

namespace LogBroker.Cli;

/// <summary>
/// Reads records for <c>produce --follow</c>, from each file that appears at the path as the log rotates. Each file gets its own reader, so
/// it may have its own byte-order mark and header. A malformed record is reported and skipped, because the command runs unattended.
/// </summary>
internal sealed class FollowedSource(CommandContext context, FollowPlan plan, Func<Stream, IRecordSource> read) : IRecordSource, IDisposable
{
    private readonly Lock _lock = new();
    private FollowedFile? _file;
    private IRecordSource? _records;
    private long _count;
    private long _skipped = plan.RecordsToSkip;
    private bool _hasGoodRecord;
    private (FollowedFile? File, FileFingerprint Mark, long Records, CsvHeader? Header) _enqueued;
    private FollowState? _saved;

    public long BytesRead => _records?.BytesRead ?? 0;

    /// <summary>The settings of the run.</summary>
    public FollowPlan Plan => plan;

    /// <summary>True if a rotated file could not be read, or the file of the saved state is gone.</summary>
    public bool HasMissedFiles { get; private set; }

    /// <summary>The position after the last enqueued record; null before the first. Thread-safe.</summary>
    public FollowState? Checkpoint
    {
        get
        {
            lock (_lock)
            {
                // Without a state file, resuming uses --skip N, which cannot express where the records that predate the run end.
                return _enqueued.File is { } file && (file.IsPastOldBytes || plan.StatePath is not null)
                    ? new FollowState(plan.Topic, _enqueued.Mark, _enqueued.Records) { OldBytes = file.OldBytes, Header = _enqueued.Header }
                    : null;
            }
        }
    }

    private RotatedFiles Rotated => field ??= new(plan.Path, (name, why) => OnMissed($"{plan.Path}: not read: {name}: {why}"));

    /// <summary>Marks the last record read as enqueued.</summary>
    public void MarkEnqueued()
    {
        lock (_lock)
        {
            _enqueued = (_file, _file!.Fingerprint, _count, _file.Header);
        }
    }

    /// <summary>Saves a position before which every record has been acknowledged or rejected.</summary>
    /// <exception cref="CliException">It cannot be written.</exception>
    public void SaveCheckpoint(FollowState? checkpoint)
    {
        if (checkpoint is not null && plan.StatePath is { } path && checkpoint != _saved)
        {
            checkpoint.Save(path);
            _saved = checkpoint;
        }
    }

    public async ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct)
    {
        try
        {
            if (_records is null)
            {
                await BeginAsync(ct).ConfigureAwait(false);
            }

            while (true)
            {
                if (await NextAsync(ct).ConfigureAwait(false) is { } record)
                {
                    return record;
                }
            }
        }
        catch (UnauthorizedAccessException e)
        {
            throw new CliException(ExitCode.Unexpected, "cannot read the input: " + e.Message);
        }
        catch (NotSupportedException)
        {
            throw CliException.Usage($"--follow: {plan.Path} is not a regular file", "a pipe is read until it ends, without --follow");
        }
    }

    public void Dispose() => _file?.Dispose();

    /// <summary>Returns null for a skipped record, and between two files.</summary>
    private async ValueTask<ProducerRecord?> NextAsync(CancellationToken ct)
    {
        ProducerRecord? record = null;
        CliException? error = null;
        try
        {
            record = await _records!.ReadAsync(ct).ConfigureAwait(false);
        }
        catch (CliException e) when (e.IsRecordError)
        {
            error = e;
        }

        if (record is null && error is null)
        {
            await SwitchToNextAsync(_file!.OpenNextRotated, Inherited(_file!.Header), ct).ConfigureAwait(false);
            return null;
        }

        if (++_count <= _skipped)
        {
            return null;
        }

        bool isOld = !_file!.IsPastOldBytes;
        if (!isOld && error is null)
        {
            _hasGoodRecord = true;
            return record;
        }

        if (!isOld)
        {
            context.Error($"{plan.Path}: skipped: {error!.Message}", _hasGoodRecord ? null : error.Hint);
        }

        // Until one record is valid, an option may be wrong, so a corrected command must be able to read these records again.
        if (isOld || _hasGoodRecord)
        {
            MarkEnqueued();
        }

        return null;
    }

    private static CsvHeader? Inherited(CsvHeader? header) => header is null ? null : header with { IsInherited = true };

    private async Task BeginAsync(CancellationToken ct)
    {
        FollowState? state = plan.StatePath is { } path ? FollowState.Load(path, plan.Topic) : null;
        SafeFileHandle? file = FollowedFile.Open(plan.Path);
        if (state is null)
        {
            FileFingerprint mark = (file is null ? null : FileFingerprint.Of(file, RandomAccess.GetLength(file))) ?? FileFingerprint.Empty;
            state = new FollowState(plan.Topic, mark, 0) { OldBytes = plan.BeginsAtEnd ? mark.Bytes : 0 };
            SaveCheckpoint(state); // detects an unwritable state file before the first record
            SwitchTo(file ?? await OpenAsync(ct).ConfigureAwait(false), state.OldBytes, null);
            return;
        }

        bool isSame = state.Mark.Bytes > 0 && file is not null && state.Mark.Matches(file);
        DateTime savedAt = File.GetLastWriteTimeUtc(plan.StatePath!);

        // With no records, the fingerprint covers nothing or only a header, so it matches the next file too.
        bool isAmbiguous = state.Records == 0 && (isSame || state.Mark.Bytes == 0);
        RotatedFile? rest = isAmbiguous ? Rotated.OpenFirstSince(savedAt) : null;
        if (!isAmbiguous && !isSame)
        {
            rest = Rotated.Find(state.Mark) ?? Rotated.FindCompressed(state.Mark);
        }

        CsvHeader? header = state.Header is { IsInherited: true } ? state.Header : null;
        if (rest is not null)
        {
            context.Info($"{plan.Path} was rotated meanwhile; its rest is read from {rest.Name} first");
            file?.Dispose();
            SwitchTo(rest.Handle, state.Mark.Matches(rest.Handle) ? state.OldBytes : 0, header, rest.IsCompressed);
            _skipped = state.Records;
        }
        else if (isSame)
        {
            SwitchTo(file!, state.OldBytes, header);
            _skipped = state.Records;
        }
        else if (isAmbiguous)
        {
            SwitchTo(file ?? await OpenAsync(ct).ConfigureAwait(false), 0, Inherited(state.Header));
        }
        else
        {
            file?.Dispose();
            OnMissed($"the file that {plan.StatePath} tracks is gone; lines added to it since the last run are not sent");
            await SwitchToNextAsync(() => Rotated.OpenFirstSince(savedAt), Inherited(state.Header), ct).ConfigureAwait(false);
        }
    }

    /// <summary>Continues with the next rotated file, or else with the file at the path.</summary>
    private async Task SwitchToNextAsync(Func<RotatedFile?> openRotated, CsvHeader? header, CancellationToken ct)
    {
        // Opened first: a file that is rotated in between is then found among the rotated ones.
        SafeFileHandle? atPath = FollowedFile.Open(plan.Path);
        if (openRotated() is { } rotated)
        {
            atPath?.Dispose();
            context.Info($"{plan.Path} was rotated more than once; reading {rotated.Name}");
            SwitchTo(rotated.Handle, 0, header, rotated.IsCompressed);
        }
        else
        {
            SwitchTo(atPath ?? await OpenAsync(ct).ConfigureAwait(false), 0, header);
            context.Info($"reading {plan.Path} from its start again");
        }

        _skipped = 0;
    }

    private void OnMissed(string message)
    {
        HasMissedFiles = true;
        context.Error(message, null);
    }

    private async Task<SafeFileHandle> OpenAsync(CancellationToken ct)
    {
        for (bool isLogged = false; ; isLogged = true)
        {
            if (FollowedFile.Open(plan.Path) is { } file)
            {
                return file;
            }

            if (!isLogged)
            {
                context.Info($"there is no file {plan.Path}; waiting for it");
            }

            await FollowedFile.PauseAsync(context, ct).ConfigureAwait(false);
        }
    }

    private void SwitchTo(SafeFileHandle file, long oldBytes, CsvHeader? header, bool isCopy = false)
    {
        _file?.Dispose();
        _file = new FollowedFile(context, plan.Path, Rotated, file, plan.IsText, oldBytes) { Header = header, IsCopy = isCopy };
        _records = read(_file);
        _count = 0;
    }
}
