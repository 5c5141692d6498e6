using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>The limit and the lifetime of mappings, and each way in which a read falls back to copying.</summary>
[Guarantee("Overload does not stop a broker")]
public sealed class MappingCacheTests
{
    private const int Segments = 20;

    private readonly SteppedClock _clock = new();
    private readonly LogWorld _world = new();

    public MappingCacheTests()
    {
        _world.Time = _clock;
        _world.Restart(LossMode.KeepAll);
        _world.BeginEpoch(1);
        for (int i = 0; i < Segments; i++)
        {
            _world.Append(TestBatches.Of(1, 3_000, fill: i));
        }

        _world.Commit();
    }

    [Fact]
    public void Mappings_in_use_are_not_evicted_and_further_reads_are_copied()
    {
        _world.Env.Mappings.SetLimit(new MappingLimit(4, "a test"));
        LogSlice[] slices = [.. Enumerable.Range(0, Segments).Select(Read)];
        Assert.Equal(4, _world.Disk.Mappings);
        Assert.All(slices, (slice, i) => Assert.Equal(i, Assert.Single(LogWorld.Records(slice)).Offset));
        Array.ForEach(slices, slice => slice.Dispose());

        Assert.Equal(Segments - 4, Count("mmap", () => _world.ReadAll()));
        Assert.Equal(4, _world.Disk.Mappings);
    }

    [Fact]
    public void Old_mappings_expire_and_one_in_use_is_released_with_its_slice()
    {
        _world.ReadAll();
        _world.Env.Mappings.DropExpired();
        Assert.Equal(Segments, _world.Disk.Mappings);
        using (LogSlice slice = Read(3))
        {
            _clock.Now += MappingCache.AgeMax;
            _world.Env.Mappings.DropExpired();
            Assert.Equal(1, _world.Disk.Mappings);
            Assert.Single(LogWorld.Records(slice));
        }

        Assert.Equal(0, _world.Disk.Mappings);
        Assert.Equal(Segments, Count("mmap", () => _world.ReadAll()));
    }

    [Fact]
    public void A_small_read_populates_once_and_again_only_after_its_holder_has_waited()
    {
        Assert.Equal(Segments, Count("madvise", () => _world.ReadAll()));
        using LogSlice slice = Read(0);
        _clock.Now += MappedRange.PopulatedTimeMax;
        Assert.Equal(1, Count("madvise", () => LogWorld.Records(slice)));
    }

    [Fact]
    public void The_tail_counts_as_in_memory_only_just_after_it_was_written()
    {
        _world.Disk.IsInMemory = false;
        Assert.False(_world.Log.IsProbablyCold(new Offset(Segments - 1), 1_000));
        _clock.Now += TimeSpan.FromSeconds(1);
        Assert.True(_world.Log.IsProbablyCold(new Offset(Segments - 1), 1_000));
    }

    /// <summary>Kafka ends with "Map failed" here.</summary>
    [Fact]
    public void When_the_system_refuses_a_mapping_the_read_is_copied_and_half_of_the_mappings_are_released()
    {
        _world.Disk.Fault = (operation, path) =>
            operation == "mmap" && _world.Disk.Mappings == 10 ? new DiskBusyException(operation, path, 12, "no memory") : null;
        Assert.Equal(Segments, _world.ReadAll().Count);
        Assert.Equal((5, 5), (_world.Disk.Mappings, _world.Env.Mappings.Count));
    }

    [Fact]
    public void A_file_system_without_mappings_is_tried_once()
    {
        _world.Disk.Fault = (operation, _) => operation == "mmap" ? throw new NotSupportedException("no such device") : null;
        Assert.Equal(Segments, _world.ReadAll().Count);
        Assert.Equal(0, Count("mmap", () => _world.ReadAll()));
    }

    [Fact]
    public void Reads_and_compactions_continue_by_pread_wherever_populating_fails()
    {
        for (int period = 1; period <= 5; period++)
        {
            var log = new KeyedLog(KeyedLog.Compacted with { SegmentBytesMax = 600_000 });
            log.World.BeginEpoch(1);
            for (int i = 0; i < 100; i++)
            {
                log.Append(($"key{i % 30}", new string('v', 10_000 + i)));
            }

            int calls = 0;
            log.World.Disk.Fault = (operation, path) =>
                operation == "madvise" && ++calls % period == 0 ? new DiskBusyException(operation, path, 12, "no memory") : null;
            Assert.NotNull(log.Compact());
            Assert.Equal(log.ReadAll(bytesMax: 500_000).Count, log.Check().Count);
        }
    }

    [Theory]
    [InlineData(1_000, 0)]
    [InlineData(20_000, 1_808)]
    [InlineData(65_530, 16_384)]
    [InlineData(int.MaxValue, 16_384)]
    public void The_limit_leaves_mappings_to_the_runtime(int maxMapCount, int expected) =>
        Assert.Equal(expected, OsMappingLimit.OfMaxMapCount(maxMapCount).Count);

    private LogSlice Read(int offset) => _world.Log.Read(new Offset(offset), _world.Log.Bounds.End, 1).Value;

    private int Count(string counted, Action action)
    {
        int calls = 0;
        _world.Disk.Fault = (operation, _) =>
        {
            calls += operation == counted ? 1 : 0;
            return null;
        };
        action();
        return calls;
    }

    private sealed class SteppedClock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
