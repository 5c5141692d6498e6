using System.Collections.Immutable;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Finds the intact batches of a segment file, also after damage, in ascending order. A checksum covers neither offset nor epoch, so a
/// batch counts only where its offset was expected: from the headers before or after it, from the index, or from a copy of the previous
/// batch. Not thread-safe.
/// </summary>
/// <param name="file">The file.</param>
/// <param name="baseOffset">Its first offset.</param>
/// <param name="epochs">The log's epoch markers.</param>
/// <param name="loadIndex">Called at most once, and only to skip batches.</param>
/// <param name="end">The offset after its last batch, or after the last one that is wanted.</param>
/// <param name="endPosition">The byte at which that batch, or the markers after it, end; null if that is unknown.</param>
internal sealed class IntactBatches(
    FileWindow file, Offset baseOffset, LogEpochs epochs, Func<IndexEntries?> loadIndex, Offset end, long? endPosition)
{
    private readonly ImmutableArray<EpochMarker> _markers = epochs.MarkersFrom(baseOffset);
    private readonly Lazy<IndexEntries?> _index = new(loadIndex, LazyThreadSafetyMode.None);
    private Place _known = new(0, baseOffset, 0);
    private Place _afterCopies = new(0, baseOffset, 0);
    private (Place Damaged, Place? Behind)? _searched;

    /// <summary>The batch that was found last, valid until the next search.</summary>
    public ReadOnlyMemory<byte> Current { get; private set; }

    /// <summary>The first invalid epoch marker, or batch that was wanted; else null.</summary>
    public LogDamage? Damage { get; private set; }

    /// <summary>Finds the batch that holds an offset. False if it is damaged, or hidden between two damaged headers.</summary>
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

        if (_known.Next < offset && FindBehindDamage() is { } behind && behind.Next <= offset)
        {
            _known = behind;
            return TryFind(offset);
        }

        Report(PassMarkers(_known).Position, $"the batch with offset {offset} is damaged or missing");
        return false;
    }

    /// <summary>The header of the batch that holds an offset, even if the rest of that batch is damaged; empty if it is hidden.</summary>
    public byte[] FindHeader(Offset offset)
    {
        if (TryFind(offset))
        {
            return Current[..BatchHeader.Bytes].ToArray();
        }

        long position = PassMarkers(_known).Position;
        return TryReadHeader(position, out RecordBatch header) && header.BaseOffset <= offset && offset < header.NextOffset
            ? file.At(position, BatchHeader.Bytes).ToArray()
            : [];
    }

    /// <summary>Checks the epoch markers after the last record. It needs the byte at which they end.</summary>
    public void CheckLastMarkers()
    {
        int before = _markers.Count(marker => marker.Start < end);
        _ = PassMarkers(new Place(endPosition!.Value - _markers.Skip(before).Sum(marker => marker.Length), end, before));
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

    /// <summary>The first offset after one that was not found at which a batch is; the end if there is none.</summary>
    public Offset SkipDamage(Offset damaged)
    {
        if (_known.Next > damaged)
        {
            return Offset.Min(_known.Next, end); // an earlier call has got that far
        }

        long damagedAt = _known.Position;
        if (TrySkipByHeaders(damaged))
        {
            return _known.Next;
        }

        (Offset next, long? position) = TrySkipByIndex(damaged) ? (_known.Next, _known.Position) : (end, endPosition);
        return position is { } known && TrySkipBySearch(damagedAt, damaged, next, known) ? _known.Next : next;
    }

    /// <summary>The next intact batch after the known place, or null. It is searched for once, not for each offset in between.</summary>
    private Place? FindBehindDamage()
    {
        Place damaged = _known;
        if (_searched?.Damaged != damaged)
        {
            _searched = (damaged, SkipDamage(damaged.Next) < end ? _known : null);
            _known = damaged;
        }

        return _searched.Value.Behind;
    }

    private bool TrySkipByHeaders(Offset damaged)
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

    private bool TrySkipByIndex(Offset damaged)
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

    /// <summary>
    /// Looks behind a damaged header for a batch from which the headers lead to a known offset at its known byte. Those of a misplaced
    /// block lead to another byte.
    /// </summary>
    private bool TrySkipBySearch(long damagedAt, Offset damaged, Offset known, long knownPosition)
    {
        long endMax = Math.Min(knownPosition, damagedAt + BatchScanner.BatchBytesMax);
        for (long at = damagedAt + 1; at < endMax && file.Error is null && !file.At(at, 1).IsEmpty; at++)
        {
            if (TryReadHeader(at, out RecordBatch header) && header.BaseOffset > damaged && header.BaseOffset < known
                && PlaceOf(at, header.BaseOffset) is var place && LeadsTo(place, known, knownPosition) && TryResumeAt(place))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The markers at the end of a segment may have moved to the next one.</summary>
    private bool LeadsTo(Place place, Offset known, long knownPosition)
    {
        Place afterBatch = place;
        while (place.Next < known && TryReadHeader(place.Position, out RecordBatch header) && header.BaseOffset == place.Next)
        {
            afterBatch = place.After(header);
            place = PassMarkers(afterBatch);
        }

        return place.Next == known && (place.Position == knownPosition || afterBatch.Position == knownPosition);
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
            EpochMarker expected = _markers[place.Markers];
            if (EpochMarker.TryRead(file.At(place.Position, expected.Length).Span, out EpochMarker found) != BatchFault.None
                || found != expected)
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
