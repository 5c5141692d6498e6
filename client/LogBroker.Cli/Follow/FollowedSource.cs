using LogBroker.Client;
using LogBroker.Protocol;
using Microsoft.Win32.SafeHandles;

namespace LogBroker.Cli;

/// <summary>
/// The records of one file after another that has the followed name. Each file is read from its beginning by a reader of its own, so it
/// may have its own byte-order mark and header. A malformed record is reported and left out: nobody is there to mend it.
/// </summary>
internal sealed class FollowedSource(CommandContext context, FollowPlan plan, Func<Stream, IRecordSource> read) : IRecordSource, IDisposable
{
    private readonly Lock _lock = new();
    private FollowedFile? _file;
    private IRecordSource? _records;
    private long _count;
    private long _skipped = plan.Skipped;
    private bool _skipsToEnd;
    private (FileMark? Mark, long Records) _taken;
    private FollowState? _saved;

    /// <inheritdoc/>
    public long BytesRead => _records?.BytesRead ?? 0;

    /// <summary>What it was asked to do.</summary>
    public FollowPlan Plan => plan;

    /// <summary>The place behind the last record that the producer has; null before the first. Thread-safe.</summary>
    public FollowState? Place
    {
        get
        {
            lock (_lock)
            {
                return _taken.Mark is { } mark ? new FollowState(plan.Topic, mark, _taken.Records) : null;
            }
        }
    }

    /// <summary>The producer has the record that was read last.</summary>
    public void Taken()
    {
        lock (_lock)
        {
            _taken = (_file!.Mark, _count);
        }
    }

    /// <summary>Keeps a place in front of which the broker has answered for every record.</summary>
    /// <exception cref="CliException">It cannot be written.</exception>
    public void Keep(FollowState? place)
    {
        if (place is not null && plan.StatePath is { } path && place != _saved)
        {
            place.Save(path);
            _saved = place;
        }
    }

    /// <inheritdoc/>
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
            throw CliException.Usage($"--follow: {plan.Path} is no regular file", "a pipe is read until it ends, without --follow");
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _file?.Dispose();

    /// <summary>Null for a record that is left out, and between two files.</summary>
    private async ValueTask<ProducerRecord?> NextAsync(CancellationToken ct)
    {
        ProducerRecord? record = null;
        CliException? fault = null;
        try
        {
            record = await _records!.ReadAsync(ct).ConfigureAwait(false);
        }
        catch (CliException e) when (e.IsOfOneRecord)
        {
            fault = e;
        }

        if (record is null && fault is null)
        {
            if (_file!.Overtakers() is [_, ..] missed)
            {
                context.Note($"warning: {plan.Path} may have been rotated more than once; not read: {string.Join(", ", missed)}");
            }

            Use(await OpenAsync(ct).ConfigureAwait(false));
            (_skipped, _skipsToEnd) = (0, false);
            context.Note($"{plan.Path} begins anew");
            return null;
        }

        if (++_count <= _skipped)
        {
            return null;
        }

        bool isOld = _skipsToEnd && !_file!.IsBeyondFirstEnd;
        if (!isOld && fault is null)
        {
            return record;
        }

        if (!isOld)
        {
            context.Error($"{plan.Path}: left out: {fault!.Message}", null);
        }

        Taken();
        return null;
    }

    private async Task BeginAsync(CancellationToken ct)
    {
        FollowState? state = plan.StatePath is { } path ? FollowState.Load(path, plan.Topic) : null;
        SafeFileHandle? file = FollowedFile.Open(plan.Path);
        _skipsToEnd = plan.BeginsAtEnd && state is null && file is not null;
        if (state is not null && file is not null && state.Mark.IsOf(file))
        {
            _skipped = state.Records;
        }
        else if (state is { Mark.Bytes: > 0 } && FollowedFile.OpenRotated(plan.Path, state.Mark) is var (rotated, name))
        {
            context.Note($"{plan.Path} was rotated meanwhile; its rest is read from {name} first");
            file?.Dispose();
            (file, _skipped) = (rotated, state.Records);
        }
        else if (state is { Mark.Bytes: > 0 })
        {
            context.Note($"warning: the file that {plan.StatePath} is about is gone; what was added to it since the last run is not sent");
        }

        Use(file ?? await OpenAsync(ct).ConfigureAwait(false));
        if (state is null)
        {
            Keep(new FollowState(plan.Topic, _file!.Mark, 0)); // a state that cannot be written is found before the first record
        }
    }

    private async Task<SafeFileHandle> OpenAsync(CancellationToken ct)
    {
        for (bool isSaid = false; ; isSaid = true)
        {
            if (FollowedFile.Open(plan.Path) is { } file)
            {
                return file;
            }

            if (!isSaid)
            {
                context.Note($"there is no file {plan.Path}; waiting for it");
            }

            await FollowedFile.PauseAsync(context, ct).ConfigureAwait(false);
        }
    }

    private void Use(SafeFileHandle file)
    {
        _file?.Dispose();
        _file = new FollowedFile(context, plan.Path, file, plan.IsText);
        _records = read(_file);
        _count = 0;
    }
}
