using LogBroker.Protocol.V1;

namespace LogBroker.Client.Tests;

public sealed class WorkerPartitionTests
{
    private readonly WorkerPartition _partition = new(new Protocol.TopicPartition("jobs", 0));

    [Fact]
    public void After_a_broken_stream_settlements_except_give_backs_are_resent_and_other_locks_are_renewed()
    {
        LockedRecords delivery = Deliver(last: 5, attempt: 1);
        Array.ForEach([2, 0, 1], i => _partition.Settle(delivery, i, Disposition.Accept));
        _partition.Settle(delivery, 5, Disposition.GiveBack);
        Assert.Equal("Accept 0-2/1, GiveBack 5-5/1", Take());
        Assert.Null(Take());
        _partition.Detach();
        Assert.Equal("Accept 0-2/1, Renew 3-4/1, and give back others", Take());
    }

    [Fact]
    public void Only_the_latest_settlement_of_an_offset_is_sent()
    {
        (LockedRecords expired, LockedRecords again) = (Deliver(last: 1, attempt: 1), Deliver(last: 1, attempt: 2));
        _partition.Renew(again, includesTimedOut: false);
        _partition.Settle(expired, 0, Disposition.Accept);
        _partition.Settle(again, 1, Disposition.Accept);
        Assert.Equal("Renew 0-0/2, Accept 1-1/2", Take());
    }

    [Fact]
    public void A_result_from_before_a_reset_does_not_settle_the_new_delivery()
    {
        LockedRecords old = Deliver(last: 1, attempt: 1);
        _partition.Settle(old, 0, Disposition.Accept);
        Take();
        Deliver(last: 1, attempt: 1, generation: 9);
        _partition.Settle(old, 1, Disposition.Accept);
        _partition.Detach();
        Assert.Equal("Renew 0-1/1, and give back others", Take());
    }

    [Fact]
    public void A_record_expires_counted_from_its_delivery_also_after_a_renewal()
    {
        var head = new WorkDelivery { LockedAtMs = 1_000, ExpiresInMs = { 0, 500 } };
        head.Ranges.Add(new WorkDelivery.Types.Range { Last = 1 });
        var delivery = new LockedRecords(_partition, new WorkMessage(new WorkResponse { Delivery = head }, default, []));
        delivery.LockedAt += TimeSpan.FromMilliseconds(400);
        Assert.False(delivery.HasExpired(0, TimeSpan.FromDays(1)));
        Assert.False(delivery.HasExpired(1, TimeSpan.FromMilliseconds(1_499)));
        Assert.True(delivery.HasExpired(1, TimeSpan.FromMilliseconds(1_500)));
    }

    private LockedRecords Deliver(long last, int attempt, long generation = 1)
    {
        var head = new WorkDelivery { Generation = generation };
        head.Ranges.Add(new WorkDelivery.Types.Range { Last = last, Attempt = attempt });
        var delivery = new LockedRecords(_partition, new WorkMessage(new WorkResponse { Delivery = head }, default, []));
        _partition.Add(delivery);
        return delivery;
    }

    private string? Take()
    {
        long chars = 0;
        return _partition.TakeUnsent(TimeSpan.Zero, ref chars) is not { } sent ? null
            : string.Join(", ", sent.Ranges.Select(r => $"{r.Action} {r.First}-{r.Last}/{r.Attempt}"))
                + (sent.GiveBackOthers ? ", and give back others" : "");
    }
}
