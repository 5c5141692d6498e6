using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Finds the intact batches of a segment file, also after damage, in ascending order. A checksum covers neither offset nor epoch, so a
/// batch counts only where its offset was expected: from the headers before it, from the index, or from a copy of the previous batch.
/// Not thread-safe.
/// </summary>
/// <param name="file">The file.</param>
/// <param name="baseOffset">Its first offset.</param>
/// <param name="epochs">The log's epoch markers.</param>
/// <param name="loadIndex">Called at most once, and only to skip batches.</param>
internal sealed class IntactBatches(FileWindow file, Offset baseOffset, LogEpochs epochs, Func<IndexEntries?> loadIndex)
{
    private readonly ImmutableArray<EpochRow> _markers = epochs.MarkersFrom(baseOffset);
    private readonly Lazy<IndexEntries?> _index = new(loadIndex, LazyThreadSafetyMode.None);
    private Place _known = new(0, baseOffset, 0);
    private Place _afterCopies = new(0, baseOffset, 0);

    /// <summary>The batch that was found last, valid until the next search.</summary>
    public ReadOnlyMemory<byte> Current { get; private set; }

    /// <summary>The first invalid epoch marker, or batch that was wanted; else null.</summary>
    public LogDamage? Damage { get; private set; }

    /// <summary>Finds the batch that holds an offset. False if it is damaged, or hidden by a damaged header before it.</summary>
    public bool TryFind(Offset offset)
    {
        if (offset > _known.Next)
        {
            _ = TryJumpTo(_index.Value?.FloorByOffset(offset - baseOffset), offset);
        }

        if (TryWalk(_known, offset)
            || (_afterCopies.Next > _known.Next && TryWalk(_afterCopies, offset))
            || (TryJumpTo(_index.Value?.FirstAfterOffset(offset - baseOffset), offset) && TryWalk(_known, offset)))
        {
            return true;
        }

        Report(PassMarkers(_known).Position, $"the batch with offset {offset} is damaged or missing");
        return false;
    }

    /// <summary>Notes a copy of the batch that was not found. Unless compaction has changed one of them, they are equally long.</summary>
    public void OnCopied(RecordBatch copy)
    {
        Place place = PassMarkers(_known.Next == copy.BaseOffset ? _known : _afterCopies);
        if (place.Next == copy.BaseOffset)
        {
            _afterCopies = place with { Position = place.Position + copy.TotalBytes, Next = copy.NextOffset };
        }
    }

    /// <summary>The first offset after one that was not found at which a batch is; <paramref name="end"/> if there is none.</summary>
    public Offset SkipDamage(Offset damaged, Offset end)
    {
        long damagedAt = _known.Position;
        if (TrySkipByHeaders(damaged, end))
        {
            return _known.Next;
        }

        Offset next = TrySkipByIndex(damaged, end) ? _known.Next : end;
        return TrySkipBySearch(damagedAt, damaged, next) ? _known.Next : next;
    }

    private bool TrySkipByHeaders(Offset damaged, Offset end)
    {
        Place place = PassMarkers(_known);
        while (place.Next < end && TryReadHeader(place.Position, out RecordBatch header))
        {
            place = PassMarkers(place.After(header));
            if (place.Next > damaged && place.Next < end && TryResumeAt(place))
            {
                return true;
            }
        }

        return false;
    }

    private bool TrySkipByIndex(Offset damaged, Offset end)
    {
        for (OffsetEntry? entry = _index.Value?.FirstAfterOffset(damaged - baseOffset);
             entry is { } next;
             entry = _index.Value!.FirstAfterOffset(next.RelativeOffset))
        {
            if (TryJumpTo(next, end - 1) && _known.Next > damaged && TryResumeAt(_known))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Looks behind a damaged header for a batch from which the headers lead to an offset that is known.</summary>
    private bool TrySkipBySearch(long damagedAt, Offset damaged, Offset known)
    {
        long endMax = _known.Next == known ? _known.Position : damagedAt + BatchScanner.BatchBytesMax;
        for (long at = damagedAt + 1; at < endMax && file.Error is null && !file.At(at, 1).IsEmpty; at++)
        {
            if (TryReadHeader(at, out RecordBatch header) && header.BaseOffset > damaged && header.BaseOffset < known
                && PlaceOf(at, header.BaseOffset) is var place && LeadsTo(place, known) && TryResumeAt(place))
            {
                return true;
            }
        }

        return false;
    }

    private bool LeadsTo(Place place, Offset known)
    {
        while (place.Next < known && TryReadHeader(place.Position, out RecordBatch header) && header.BaseOffset == place.Next)
        {
            place = PassMarkers(place.After(header));
        }

        return place.Next == known;
    }

    private Place PlaceOf(long position, Offset batch) => new(position, batch, _markers.Count(marker => marker.Start <= batch));

    private bool TryResumeAt(Place place)
    {
        if (!TryReadHeader(place.Position, out RecordBatch header) || !TryTake(place, place.After(header)))
        {
            return false;
        }

        _known = place;
        return true;
    }

    private bool TryJumpTo(OffsetEntry? entry, Offset wanted)
    {
        if (entry is not { } found || found.Position <= _known.Position || !TryReadHeader(found.Position, out RecordBatch header)
            || header.LastOffset - baseOffset != found.RelativeOffset || header.BaseOffset > wanted)
        {
            return false;
        }

        _known = PlaceOf(found.Position, header.BaseOffset);
        return true;
    }

    private bool TryWalk(Place place, Offset wanted)
    {
        while (place.Next <= wanted)
        {
            place = PassMarkers(place);
            if (!TryReadHeader(place.Position, out RecordBatch header))
            {
                return false;
            }

            if (header.BaseOffset == place.Next)
            {
                _known = place;
            }

            Place after = place.After(header);
            if (after.Next > wanted)
            {
                return TryTake(place, after);
            }

            place = after;
        }

        return false;
    }

    private bool TryTake(Place place, Place after)
    {
        ReadOnlyMemory<byte> bytes = file.At(place.Position, (int)(after.Position - place.Position));
        if (!BatchScanner.TryParseIntact(bytes.Span, out RecordBatch batch) || batch.BaseOffset != place.Next
            || place.Markers == 0 || batch.LeaderEpoch != _markers[place.Markers - 1].Epoch)
        {
            return false;
        }

        Current = bytes;
        _known = after;
        return true;
    }

    /// <summary>False unless the header's length and number of offsets could be those of a batch with records.</summary>
    private bool TryReadHeader(long position, out RecordBatch header)
    {
        ReadOnlySpan<byte> bytes = file.At(position, BatchHeader.Bytes).Span;
        if (bytes.Length < BatchHeader.Bytes || BatchHeader.ReadTotalBytes(bytes) is < BatchHeader.Bytes or > BatchScanner.BatchBytesMax)
        {
            header = default;
            return false;
        }

        header = new RecordBatch(bytes);
        return header.LastOffsetDelta >= 0;
    }

    /// <summary>Moves past the epoch markers that belong here, whether or not they are intact.</summary>
    private Place PassMarkers(Place place)
    {
        while (place.Markers < _markers.Length && _markers[place.Markers].Start == place.Next)
        {
            EpochRow expected = _markers[place.Markers];
            if (EpochRow.TryRead(file.At(place.Position, expected.Length).Span, out EpochRow found) != BatchFault.None || found != expected)
            {
                Report(place.Position, $"the marker of epoch {expected.Epoch} is damaged or missing");
            }

            place = new Place(place.Position + expected.Length, place.Next, place.Markers + 1);
        }

        return place;
    }

    private void Report(long position, string reason) =>
        Damage ??= new LogDamage(file.Path, position, file.Error is { } error ? $"{reason}: {error.Message}" : reason);

    /// <summary>A byte at which the entries from offset <paramref name="Next"/> on begin, after a number of the file's markers.</summary>
    private readonly record struct Place(long Position, Offset Next, int Markers)
    {
        public Place After(RecordBatch header) => new(Position + header.TotalBytes, Next + header.LastOffsetDelta + 1, Markers);
    }
}
