namespace LogBroker.TestKit;

/// <summary>A simulated file: its visible bytes, durable bytes and unsynced changes. Guarded by the disk's lock.</summary>
internal sealed class SimFile
{
    public const int PageBytes = 4096;
    public const int SectorBytes = 512;

    private readonly List<Change> _unsynced = [];
    private readonly SimContent _seen = new();
    private readonly SimContent _durable = new();

    public long Length => _seen.Length;

    /// <summary>The allocated pages.</summary>
    public HashSet<long> Pages { get; } = [];

    public int Names { get; set; }

    public int Handles { get; set; }

    /// <summary>True if every read fails, as with a bad sector. A file that takes its name is readable.</summary>
    public bool IsUnreadable { get; set; }

    /// <inheritdoc cref="SimContent.Written"/>
    public int Written => _seen.Written;

    /// <inheritdoc cref="SimContent.Flips"/>
    public IEnumerable<int> Flips => _seen.Flips;

    public int Read(long at, Span<byte> destination) => _seen.Read(at, destination);

    /// <inheritdoc cref="SimContent.ReadOriginal"/>
    public int ReadOriginal(long at, Span<byte> destination) => _seen.ReadOriginal(at, destination);

    /// <summary>True if a byte is on the disk, and no pending write will replace it.</summary>
    public bool IsSynced(int at) => at < _durable.Written && !_unsynced.Exists(change => change.Replaces(at));

    public ReadOnlyMemory<byte> Slice(long at, int bytes) => _seen.Slice(at, bytes);

    public byte[] ToArray() => _seen.ToArray();

    public void Write(long at, ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return;
        }

        _unsynced.Add(new Change(at, bytes.ToArray(), 0));
        _seen.Write(at, bytes);
        for (long page = at / PageBytes; page <= (at + bytes.Length - 1) / PageBytes; page++)
        {
            Pages.Add(page);
        }
    }

    public void SetLength(long length)
    {
        _unsynced.Add(new Change(0, null, length));
        if (length < _seen.Length)
        {
            Pages.RemoveWhere(p => p * PageBytes >= length);
        }

        _seen.SetLength(length);
    }

    public void Sync()
    {
        foreach (Change change in _unsynced)
        {
            change.ApplyTo(_durable);
        }

        _unsynced.Clear();
    }

    /// <summary>Simulates a failed fsync: the changes stay visible but are marked clean, so no later sync writes them.</summary>
    public void FailSync() => _unsynced.Clear();

    /// <summary>A durable copy of the visible contents.</summary>
    public SimFile Copy()
    {
        var copy = new SimFile { Names = 1 };
        copy._seen.CopyFrom(_seen);
        copy._durable.CopyFrom(_seen);
        copy.Pages.UnionWith(Pages);
        return copy;
    }

    public void FlipBit(Random random)
    {
        if (_seen.Written > 0)
        {
            Flip(random.Next(_seen.Written), (byte)(1 << random.Next(8)));
        }
    }

    /// <inheritdoc cref="SimContent.Flip"/>
    public void Flip(int at, byte bit)
    {
        _seen.Flip(at, bit);
        _durable.Flip(at, bit);
    }

    public void UndoFlips()
    {
        _seen.UndoFlips();
        _durable.UndoFlips();
    }

    public void Crash(LossMode mode, Random random)
    {
        Handles = 0;
        if (mode == LossMode.KeepAll)
        {
            return;
        }

        if (mode == LossMode.Torn)
        {
            KeepFirst(random);
        }
        else if (mode == LossMode.Reordered)
        {
            HashSet<long> staleSectors = [];
            foreach (Change change in _unsynced)
            {
                change.ApplySomeTo(_durable, random, staleSectors);
            }
        }

        _seen.CopyFrom(_durable);
        _unsynced.Clear();
        Pages.Clear();
        ReadOnlySpan<byte> bytes = _seen.WrittenBytes;
        for (int from = 0; from < bytes.Length; from += PageBytes)
        {
            if (bytes[from..Math.Min(bytes.Length, from + PageBytes)].ContainsAnyExcept((byte)0))
            {
                Pages.Add(from / PageBytes);
            }
        }
    }

    private void KeepFirst(Random random)
    {
        int whole = random.Next(_unsynced.Count + 1);
        for (int i = 0; i < whole; i++)
        {
            _unsynced[i].ApplyTo(_durable);
        }

        if (whole < _unsynced.Count && _unsynced[whole].Bytes is { } torn)
        {
            long at = _unsynced[whole].At;
            long end = Math.Max(at, (at + random.Next(torn.Length)) / SectorBytes * SectorBytes);
            new Change(at, torn[..(int)(end - at)], 0).ApplyTo(_durable);
        }
        else if (whole < _unsynced.Count && random.Next(2) == 0)
        {
            _unsynced[whole].BlankCutPage(_durable);
        }
    }

    /// <summary>A write, or with null bytes a change of length.</summary>
    private sealed record Change(long At, byte[]? Bytes, long Length)
    {
        public bool Replaces(int at) => Bytes is null ? Length <= at : at >= At && at < At + Bytes.Length;

        public void ApplyTo(SimContent to)
        {
            if (Bytes is null)
            {
                to.SetLength(Length);
            }
            else if (Bytes.Length > 0)
            {
                to.Write(At, Bytes);
            }
        }

        /// <summary>The first of truncation's two steps: zeroes the rest of the page that contains the new end.</summary>
        public void BlankCutPage(SimContent to)
        {
            long end = Math.Min(to.Written, ((Length / PageBytes) + 1) * PageBytes);
            if (Bytes is null && Length < end)
            {
                to.Write(Length, new byte[end - Length]);
            }
        }

        /// <summary>A sector is written whole, so one that has missed a write misses the later ones too.</summary>
        public void ApplySomeTo(SimContent to, Random random, HashSet<long> staleSectors)
        {
            if (Bytes is null)
            {
                if (random.Next(2) != 0)
                {
                    to.SetLength(Length);
                }
                else if (Length < to.Length && random.Next(2) != 0)
                {
                    BlankCutPage(to);
                }

                return;
            }

            for (int from = 0; from < Bytes.Length;)
            {
                long sector = (At + from) / SectorBytes;
                int count = (int)Math.Min(Bytes.Length - from, ((sector + 1) * SectorBytes) - At - from);
                if (random.Next(2) == 0 && !staleSectors.Contains(sector))
                {
                    to.Write(At + from, Bytes.AsSpan(from, count));
                }
                else
                {
                    staleSectors.Add(sector);
                }

                from += count;
            }
        }
    }
}
