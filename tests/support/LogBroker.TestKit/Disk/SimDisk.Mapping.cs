using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.TestKit;

public sealed partial class SimDisk
{
    /// <summary>Number of mappings that exist.</summary>
    public int Mappings { get; private set; }

    public MappingLimit MappingLimitOf(string directory) => new(MappingCache.CountMaxDefault, "the disk is simulated");

    /// <summary>
    /// Keeps its file alive like a real mapping, and reports each access that could crash a real process. Populating reads the disk, so
    /// "pread" faults apply to it. An "madvise" fault makes it return false.
    /// </summary>
    private sealed class Mapping(SimDisk disk, SimFile file, string path, int length) : IDiskMapping
    {
        private readonly HashSet<long> _populated = [];
        private bool _isUnmapped;

        public int Length => length;

        public bool TryPopulate(long at, int bytes)
        {
            lock (disk._gate)
            {
                disk.Machine.RequireUp();
                Invariant.Require(!_isUnmapped && at + bytes <= length);
                disk.ThrowReadFault(file, path);
                if (disk.Fault?.Invoke("madvise", path) is not null || !IsInFile((at + bytes - 1) / SimFile.PageBytes))
                {
                    return false;
                }

                for (long page = at / SimFile.PageBytes; page * SimFile.PageBytes < at + bytes; page++)
                {
                    _populated.Add(page);
                }

                return true;
            }
        }

        public ReadOnlyMemory<byte> Slice(long at, int bytes)
        {
            lock (disk._gate)
            {
                disk.Machine.RequireUp();
                for (long page = at / SimFile.PageBytes; page * SimFile.PageBytes < at + bytes; page++)
                {
                    if (_isUnmapped || !_populated.Contains(page) || !IsInFile(page))
                    {
                        throw new SimViolation("MappedAccessIsSafe", $"page {page} of {path} is unmapped, not populated or truncated");
                    }
                }

                disk.WasRead?.Invoke(path, bytes);
                return file.Slice(at, bytes);
            }
        }

        public void Dispose()
        {
            bool hasFreed;
            lock (disk._gate)
            {
                Invariant.Require(!_isUnmapped);
                _isUnmapped = true;
                file.Handles--;
                disk.Mappings--;
                hasFreed = disk.FreeIfUnused(file);
            }

            disk.Report(hasFreed, path);
        }

        private bool IsInFile(long page) => page * SimFile.PageBytes < file.Length;
    }
}
