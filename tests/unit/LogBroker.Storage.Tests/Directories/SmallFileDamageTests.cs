using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>Faults 13 and 14 for the small files beside the logs: how a flipped bit is detected and handled.</summary>
public sealed class SmallFileDamageTests
{
    private static readonly DataDirectoryOptions Node1 = new(new NodeId(1));

    [Fact]
    [Guarantee("Only a rule or a command deletes records")]
    public void Fault13_a_flipped_bit_in_the_identity_is_refused_wherever_it_is()
    {
        var disk = new SimDisk(new SimMachine());
        using (DataDirectory first = DataDirectory.Open(disk, "/data", Node1).Value)
        {
            first.Attach(new MemoryStateStore());
        }

        byte[] whole = disk.ReadAll("/data/meta.json");
        for (int at = 0; at < whole.Length; at++)
        {
            bool isLaidOut = whole[at] is (byte)' ' or (byte)'\n';
            disk.Corrupt("/data/meta.json", b => b[at] ^= 1);
            Result<DataDirectory> opened = DataDirectory.Open(disk, "/data", Node1);
            Assert.True(isLaidOut || !opened.IsOk, $"byte {at} of {Encoding.UTF8.GetString(whole)}");
            if (opened.IsOk)
            {
                opened.Value.Dispose();
            }
            else
            {
                Assert.Contains("/data/meta.json", opened.Error.Message, StringComparison.Ordinal);
            }

            disk.Corrupt("/data/meta.json", b => whole.CopyTo(b, 0));
        }
    }

    [Fact]
    public void An_identity_of_an_earlier_version_gets_its_checksum()
    {
        var disk = new SimDisk(new SimMachine());
        var state = new MemoryStateStore();
        using (DataDirectory first = DataDirectory.Open(disk, "/data", Node1).Value)
        {
            first.Attach(state);
        }

        string text = Encoding.UTF8.GetString(disk.ReadAll("/data/meta.json"));
        int comma = text.LastIndexOf(',');
        disk.DeleteFile("/data/meta.json");
        using (IDiskFile file = disk.Open("/data/meta.json", DiskAccess.CreateNew))
        {
            file.Write(0, Encoding.UTF8.GetBytes(text[..comma] + "\n}\n"));
        }

        using (DataDirectory second = DataDirectory.Open(disk, "/data", Node1).Value)
        {
            Assert.Equal(StateCondition.Intact, second.Attach(state));
        }

        Assert.Equal(text, Encoding.UTF8.GetString(disk.ReadAll("/data/meta.json")));
    }

    [Fact]
    public void Fault13_a_flipped_bit_in_a_time_index_hides_no_record()
    {
        LogWorld world = Rolled();
        string log = world.Disk.AllFiles.Where(f => f.EndsWith(".log", StringComparison.Ordinal)).ElementAt(1);
        string path = log.Replace(".log", ".timeindex", StringComparison.Ordinal);
        byte[] whole = world.Disk.ReadAll(path);
        for (int at = 0; at < whole.Length; at++)
        {
            world.Disk.Corrupt(path, b => whole.CopyTo(b, 0));
            world.Disk.Corrupt(path, b => b[at] ^= (byte)(1 << (at % 8)));
            world.Restart(LossMode.KeepAll);
            world.Log.RaiseHighWatermark(world.Log.Bounds.End);
            for (long time = 1_000; time < 1_150; time++)
            {
                Assert.Equal(time, world.Log.FindTimestamp(time, new Offset(1_000)).Value!.Value.TimestampMs);
            }
        }
    }

    [Fact]
    public void A_log_start_inside_a_segment_survives_a_lost_state_store_or_a_damaged_log_start_file()
    {
        LogWorld world = Rolled();
        world.Log.AdvanceLogStart(new Offset(72));
        world.Log.AdvanceLogStart(new Offset(73));
        world.Log.Dispose();
        world.Machine.Restart(LossMode.LoseUnsynced, new Random(0));
        world.State.Wipe();
        world.Start();
        Assert.Equal(73, world.Log.Bounds.LogStart.Value);
        world.Log.RaiseHighWatermark(world.Log.Bounds.End);
        Assert.Equal(73, world.ReadAll()[0].Offset);

        string path = Assert.Single(world.Disk.AllFiles, f => f.EndsWith("/log-start", StringComparison.Ordinal));
        world.Log.AdvanceLogStart(new Offset(74));
        world.Log.Dispose();
        world.Disk.Corrupt(path, b => b[8] ^= 1);
        world.Start();
        Assert.Equal(74, world.Log.Bounds.LogStart.Value);
    }

    /// <summary>The file kept an old log start after retention had gone further, and the log looked as if a segment were missing.</summary>
    [Fact]
    public void An_outdated_log_start_file_is_no_damage_when_the_state_store_is_lost()
    {
        LogWorld world = Rolled();
        world.Log.AdvanceLogStart(new Offset(2));
        Offset second = LogVerifier.Verify(world.Disk, LogWorld.Directory).ElementAt(1).BaseOffset;
        world.Log.AdvanceLogStart(second);
        world.State.Wipe();
        world.Restart(LossMode.KeepAll);
        Assert.Null(world.Opening.CloseReason);
        Assert.Equal(second, world.Log.Bounds.LogStart);
    }

    private static LogWorld Rolled()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        for (int i = 0; i < 30; i++)
        {
            world.Append(TestBatches.Of(5, 40, timestampMs: 1_000 + (i * 5), fill: i));
        }

        world.Commit();
        return world;
    }
}
