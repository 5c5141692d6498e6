using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.TestKit;

public sealed partial class SimDisk
{
    private void ThrowReadFault(SimFile file, string path)
    {
        ThrowFault("pread", path);
        if (file.IsUnreadable)
        {
            throw new DiskReadException("pread", path, 5, "input/output error");
        }
    }

    private sealed class Handle(SimDisk disk, SimFile file, string path) : IDiskFile
    {
        private bool _closed;

        public string Path => path;

        public long Length
        {
            get
            {
                lock (disk._gate)
                {
                    disk.Machine.RequireUp();
                    return file.Length;
                }
            }
        }

        public long AllocatedBytes
        {
            get
            {
                lock (disk._gate)
                {
                    return (long)file.Pages.Count * SimFile.PageBytes;
                }
            }
        }

        public bool IsLastReference
        {
            get
            {
                lock (disk._gate)
                {
                    return file is { Names: 0, Handles: 1 };
                }
            }
        }

        public int Read(long at, Span<byte> destination)
        {
            lock (disk._gate)
            {
                disk.Machine.RequireUp();
                Invariant.Require(!_closed);
                disk.ThrowReadFault(file, path);
                int bytes = file.Read(at, destination);
                disk.WasRead?.Invoke(path, bytes);
                return bytes;
            }
        }

        public IDiskMapping Map(int bytes)
        {
            lock (disk._gate)
            {
                disk.Machine.RequireUp();
                Invariant.Require(!_closed);
                disk.ThrowFault("mmap", path);
                file.Handles++;
                disk.Mappings++;
                return new Mapping(disk, file, path, bytes);
            }
        }

        public void Prefetch(long at, long bytes, DiskPacer pacer) => disk.WillBeNeeded?.Invoke(path, at, bytes);

        public void Load(long at, long bytes) => disk.WasLoaded?.Invoke(at, bytes);

        public void Evict(long end) => disk.Evictions++;

        public void WriteBack(long at, long bytes) => Sync("sync_file_range", isDurable: false);

        public void Write(long at, ReadOnlySpan<byte> bytes)
        {
            lock (disk._gate)
            {
                Invariant.Require(!_closed);
                disk.ThrowFault("pwrite", path);
                bool stops = disk.Machine.StopsAtNext("pwrite", path);
                int fitting = Fitting(at, bytes.Length);
                int before = file.Pages.Count;
                file.Write(at, bytes[..fitting]);
                disk._pages += file.Pages.Count - before;
                disk.ThrowIf(stops);
                if (fitting < bytes.Length)
                {
                    throw new DiskFullException("pwrite", path, 28);
                }
            }
        }

        public void Write(long at, ReadOnlySpan<ReadOnlyMemory<byte>> parts)
        {
            int bytes = 0;
            foreach (ReadOnlyMemory<byte> part in parts)
            {
                bytes += part.Length;
            }

            var together = new byte[bytes];
            Span<byte> rest = together;
            foreach (ReadOnlyMemory<byte> part in parts)
            {
                part.Span.CopyTo(rest);
                rest = rest[part.Length..];
            }

            Write(at, together);
        }

        public void SetLength(long length)
        {
            lock (disk._gate)
            {
                Invariant.Require(!_closed);
                if (!disk.ExtendsFiles && length > file.Length)
                {
                    return;
                }

                disk.ThrowFault("ftruncate", path);
                bool stops = disk.Machine.StopsAtNext("ftruncate", path);
                int before = file.Pages.Count;
                file.SetLength(length);
                disk._pages += file.Pages.Count - before;
                disk.ThrowIf(stops);
            }
        }

        public void SyncData() => Sync("fdatasync");

        public void Sync() => Sync("fsync");

        public long FindData(long from)
        {
            lock (disk._gate)
            {
                disk.Machine.RequireUp();
                for (long page = from / SimFile.PageBytes; page * SimFile.PageBytes < file.Length; page++)
                {
                    if (file.Pages.Contains(page))
                    {
                        return Math.Max(from, page * SimFile.PageBytes);
                    }
                }

                return -1;
            }
        }

        public bool? IsInMemory(long at, long bytes) => disk.IsInMemory;

        public void Dispose()
        {
            bool hasFreed = false;
            lock (disk._gate)
            {
                if (!_closed)
                {
                    _closed = true;
                    file.Handles--;
                    disk.OpenFiles--;
                    hasFreed = disk.FreeIfUnused(file);
                }
            }

            disk.Report(hasFreed, path);
        }

        private void Sync(string operation, bool isDurable = true)
        {
            disk.BeforeSync?.Invoke(operation, path);
            lock (disk._gate)
            {
                Invariant.Require(!_closed);
                if (disk.Fault?.Invoke(operation, path) is { } fault)
                {
                    file.FailSync();
                    throw fault;
                }

                disk.ThrowIf(disk.Machine.StopsAtNext(operation, path));
                if (isDurable)
                {
                    file.Sync();
                    disk.Syncs++;
                }
            }
        }

        /// <summary>How many of the bytes fit in the free space.</summary>
        private int Fitting(long at, int count)
        {
            long free = (disk.TotalBytes / SimFile.PageBytes) - disk._pages;
            for (long page = at / SimFile.PageBytes; page * SimFile.PageBytes < at + count; page++)
            {
                if (!file.Pages.Contains(page) && --free < 0)
                {
                    return (int)Math.Max(0, (page * SimFile.PageBytes) - at);
                }
            }

            return count;
        }
    }
}
