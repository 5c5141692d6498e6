using LogBroker.Bench.Load;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Systems;
using LogBroker.Protocol;

namespace LogBroker.Bench.Tests.Load;

/// <summary>Who holds what, and the records with keys.</summary>
public sealed class GroupPartsTests
{
    [Fact]
    public void Shares_are_even_from_the_last_change_on()
    {
        EvenShares shares = Shares();
        shares.Change(0, [At(0), At(1), At(2)], isMore: true);
        Assert.Null(shares.EvenSinceTicks);
        shares.Change(0, [At(2)], isMore: false);
        shares.Change(1, [At(2), At(3)], isMore: true);
        long since = shares.EvenSinceTicks!.Value;
        Assert.Equal(since, shares.RequireStill());
        shares.Change(1, [At(3)], isMore: false);
        Assert.Contains("did not stay even", Assert.Throws<BenchException>(() => shares.RequireStill()).Message);
    }

    [Fact]
    public void A_partition_with_two_owners_is_told()
    {
        EvenShares shares = Shares();
        shares.Change(0, [At(0), At(1)], isMore: true);
        shares.Change(1, [At(1), At(2)], isMore: true);
        string message = Assert.Throws<BenchException>(() => shares.RequireStill()).Message;
        Assert.Equal("partition 1 was given to member 1 while member 0 held it", message);
    }

    [Fact]
    public void Keys_go_round_and_the_newest_value_counts()
    {
        var source = new KeyedSource(3, 64);
        ulong[] newest = new ulong[3];
        for (int i = 0; i < 7; i++)
        {
            (byte[] key, byte[] value) = source.Next();
            Assert.Equal($"key:{i % 3:D12}", System.Text.Encoding.ASCII.GetString(key));
            newest[i % 3] = ValueChecksum.Of(value);
        }

        Assert.Equal(newest, Enumerable.Range(0, 3).Select(source.NewestHash));
        Assert.Equal(unchecked(newest[0] + newest[1] + newest[2]), source.Checksum);
    }

    private static EvenShares Shares() => new(new Scenario
    {
        Name = "T",
        Workload = "T",
        Class = DurabilityClass.A,
        Kind = LoadKind.Rebalance,
        Partitions = 4,
        Consumers = 2,
    });

    private static TopicPartition At(int partition) => new("t", partition);
}
