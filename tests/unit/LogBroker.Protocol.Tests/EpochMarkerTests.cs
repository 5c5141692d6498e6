using System.Buffers.Binary;

namespace LogBroker.Protocol.Tests;

public sealed class EpochMarkerTests
{
    private const string Golden =
        "0000000000000005" + "00000031" + "00000003" + "02" + "61537822" + "0020" + "FFFFFFFF"
        + "FFFFFFFFFFFFFFFF" + "FFFFFFFFFFFFFFFF" + "0000000000000005" + "FFFF" + "00000003" + "00000000";

    private const string GoldenVoterSets = "01" + "000000000000032C" + "03" + "000000010000000200000003" + "02" + "0000000400000001";

    private static readonly EpochMarker Joint = new(new Epoch(3), new Offset(5))
    {
        VoterSets = new VoterSets([new(1), new(2), new(3)], [new(4), new(1)], ReassignmentId: 812),
    };

    [Fact]
    public void An_epoch_marker_has_the_golden_bytes()
    {
        var bytes = new byte[EpochMarker.Bytes];
        new EpochMarker(new Epoch(3), new Offset(5)).WriteTo(bytes);
        Assert.Equal(Golden, Convert.ToHexString(bytes));
    }

    [Fact]
    public void An_epoch_marker_round_trips_and_takes_no_offset()
    {
        byte[] bytes = Convert.FromHexString(Golden);
        Assert.Equal(BatchFault.None, EpochMarker.TryRead(bytes, out EpochMarker marker));
        Assert.Equal(new EpochMarker(new Epoch(3), new Offset(5)), marker);
        Assert.Equal(BatchFault.None, RecordBatch.TryParse(bytes, Limits.BatchBytesMax, out RecordBatch batch));
        Assert.True(batch.IsEpochMarker);
        Assert.Equal(new Offset(4), batch.LastOffset);
        Assert.Equal(new Offset(5), batch.NextOffset);
        Assert.Equal(BatchFault.None, batch.Check());
    }

    [Fact]
    public void Voter_sets_follow_the_header_and_round_trip()
    {
        byte[] bytes = BytesOf(Joint);
        Assert.Equal(GoldenVoterSets, Convert.ToHexString(bytes.AsSpan(EpochMarker.Bytes)));
        Assert.Equal(BatchFault.None, RecordBatch.TryParse([.. bytes, 1, 2, 3], Limits.BatchBytesMax, out RecordBatch batch));
        Assert.Equal((bytes.Length, 0, new Offset(5)), (batch.TotalBytes, batch.RecordsCount, batch.NextOffset));
        Assert.Equal(BatchFault.None, new RecordBatch(bytes.AsSpan(0, BatchHeader.Bytes)).CheckHeader());
        Assert.Equal(BatchFault.None, batch.Check());
        Assert.Equal(Joint, EpochMarker.Of(batch));
        Assert.Equal(BatchFault.Incomplete, EpochMarker.TryRead(bytes.AsSpan(..^1), out _));
    }

    [Fact]
    public void The_largest_voter_sets_fill_the_largest_marker_and_one_more_node_is_refused()
    {
        NodeId[] nodes = [.. Enumerable.Range(1, VoterSets.NodesMax + 1).Select(n => new NodeId(n))];
        EpochMarker longest = Joint with { VoterSets = new VoterSets(nodes[1..], nodes[..^1], long.MaxValue) };
        Assert.Equal(EpochMarker.BytesMax, longest.Length);
        Assert.Equal(longest, EpochMarker.Of(new RecordBatch(BytesOf(longest))));
        Assert.Throws<InvariantViolationException>(() => BytesOf(Joint with { VoterSets = VoterSets.Of(nodes) }));
    }

    [Theory]
    [InlineData("02" + "000000000000032C" + "01" + "00000001" + "00")] // a later version
    [InlineData("01" + "FFFFFFFFFFFFFFFE" + "01" + "00000001" + "00")] // no reassignment id
    [InlineData("01" + "000000000000032C" + "00" + "01" + "00000001")] // no voters
    [InlineData("01" + "000000000000032C" + "01" + "00000000" + "00")] // no node
    [InlineData("01" + "000000000000032C" + "02" + "0000000100000001" + "00")] // a node twice
    [InlineData("01" + "000000000000032C" + "01" + "00000001" + "01")] // the target voter set is missing
    [InlineData("01" + "000000000000032C" + "01" + "00000001" + "00" + "00000002")] // bytes after the voter sets
    public void Invalid_voter_sets_count_as_damage_despite_a_valid_checksum(string voterSets)
    {
        byte[] bytes = Convert.FromHexString(Golden + voterSets);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(BatchHeader.BatchLengthAt), bytes.Length - BatchHeader.LengthPrefixBytes);
        BatchHeader.StampCrc(bytes);
        Assert.Equal(BatchFault.BadHeader, new RecordBatch(bytes).Check());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_flipped_bit_is_found(bool hasVoterSets)
    {
        byte[] golden = hasVoterSets ? BytesOf(Joint) : Convert.FromHexString(Golden);
        for (int bit = 0; bit < golden.Length * 8; bit++)
        {
            byte[] bytes = [.. golden];
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.NotEqual(BatchFault.None, EpochMarker.TryRead(bytes, out _));
        }
    }

    [Fact]
    public void A_changed_copy_outside_the_CRC_is_damage()
    {
        byte[] bytes = Convert.FromHexString(Golden);
        BatchHeader.StampBaseOffset(bytes, new Offset(6));
        Assert.Equal(BatchFault.BadHeader, EpochMarker.TryRead(bytes, out _));
        Assert.Equal(BatchFault.BadHeader, new RecordBatch(bytes).CheckHeader());

        bytes = Convert.FromHexString(Golden);
        BatchHeader.StampLeaderEpoch(bytes, new Epoch(4));
        Assert.Equal(BatchFault.BadHeader, EpochMarker.TryRead(bytes, out _));
    }

    [Fact]
    public void A_truncated_marker_is_reported_as_incomplete()
    {
        byte[] bytes = Convert.FromHexString(Golden);
        Assert.Equal(BatchFault.Incomplete, EpochMarker.TryRead(bytes.AsSpan(0, 60), out _));
        Assert.Equal(BatchFault.Incomplete, RecordBatch.TryParse(bytes.AsSpan(0, 60), Limits.BatchBytesMax, out _));
        Assert.Equal(BatchFault.Incomplete, RecordBatch.TryParse([], Limits.BatchBytesMax, out _));
    }

    private static byte[] BytesOf(EpochMarker marker)
    {
        var bytes = new byte[marker.Length];
        marker.WriteTo(bytes);
        return bytes;
    }
}
