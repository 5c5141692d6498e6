using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;
using Parts = LogBroker.Protocol.Peer.V1.LostBatchesPlan.Types;

namespace LogBroker.Hosting;

/// <summary>Converts <see cref="LostBatches"/> to and from the message that a replica sends and stores. Pure.</summary>
internal static class LostBatchesCodec
{
    public static LostBatchesPlan Write(LostBatches lost) => new()
    {
        Segments = { lost.Segments.Select(baseOffset => baseOffset.Value) },
        Offsets = { lost.Offsets.Select(offsets => new Parts.Offsets { From = offsets.From, Until = offsets.Until }) },
        Transactions =
        {
            lost.Transactions.Select(transaction => new Parts.Transaction
            {
                ProducerId = transaction.Producer.Value,
                ProducerEpoch = transaction.Epoch,
                Offsets = new Parts.Offsets { From = transaction.First.Value, Until = transaction.Until.Value },
            }),
        },
        Markers =
        {
            lost.Markers.Select(marker => new Parts.Marker
            {
                ProducerId = marker.Producer.Value,
                ProducerEpoch = marker.Epoch,
                Offset = marker.Offset.Value,
                Commits = marker.Commits,
            }),
        },
    };

    public static LostBatches Read(LostBatchesPlan plan) => new(
        [.. plan.Segments.Select(baseOffset => new Offset(baseOffset))],
        [.. plan.Offsets.Select(offsets => new OffsetGap(offsets.From, offsets.Until))],
        [.. plan.Transactions.Select(Read)],
        [.. plan.Markers.Select(Read)]);

    private static LostTransaction Read(Parts.Transaction each) =>
        new(new ProducerId(each.ProducerId), (short)each.ProducerEpoch, new Offset(each.Offsets.From), new Offset(each.Offsets.Until));

    private static LostMarker Read(Parts.Marker marker) =>
        new(new ProducerId(marker.ProducerId), (short)marker.ProducerEpoch, new Offset(marker.Offset), marker.Commits);
}
