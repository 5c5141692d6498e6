using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The copy of a log's epoch markers that belongs to its <see cref="RecoveryCheckpoint"/>. Numbers are big-endian.
/// <code>
///   e  int8 version 1, or 2 when markers have voter sets; then per marker int32 epoch, int64 start
///   v  with version 2 only: int8 version 1, then per marker that changes the voter sets int32 epoch, <see cref="VoterSets"/>
/// </code>
/// </summary>
internal static class StoredEpochs
{
    private const byte WithoutVoters = 1;
    private const byte WithVoters = 2;
    private const byte VotersVersion = 1;
    private const int MarkerBytes = 4 + 8;

    /// <summary>
    /// Loads the stored markers. Null if they are unreadable, empty if their voter sets are. Recovery then reads the files.
    /// </summary>
    public static LogEpochs? Load(IStateStore state, PartitionId partition)
    {
        byte[]? value = state.Get(StateKey.Of(partition, StateKind.EpochMarkers));
        if (value is not [WithoutVoters or WithVoters, ..] || (value.Length - 1) % MarkerBytes != 0)
        {
            return null;
        }

        Dictionary<Epoch, VoterSets>? changes = value[0] == WithoutVoters
            ? []
            : DecodeChanges(state.Get(StateKey.Of(partition, StateKind.VoterSets)));
        if (changes is null)
        {
            return LogEpochs.None;
        }

        var markers = new List<EpochMarker>();
        VoterSets? voterSets = null;
        for (int at = 1; at < value.Length; at += MarkerBytes)
        {
            var epoch = new Epoch(BinaryPrimitives.ReadInt32BigEndian(value.AsSpan(at)));
            voterSets = changes.GetValueOrDefault(epoch) ?? voterSets;
            markers.Add(
                new EpochMarker(epoch, new Offset(BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(at + 4)))) { VoterSets = voterSets });
        }

        return LogEpochs.Of(markers);
    }

    public static void Put(StateBatch batch, PartitionId partition, LogEpochs epochs)
    {
        var value = new byte[1 + (epochs.Markers.Length * MarkerBytes)];
        value[0] = epochs.LastVoters is null ? WithoutVoters : WithVoters;
        for (int i = 0; i < epochs.Markers.Length; i++)
        {
            Span<byte> at = value.AsSpan(1 + (i * MarkerBytes));
            BinaryPrimitives.WriteInt32BigEndian(at, epochs.Markers[i].Epoch.Value);
            BinaryPrimitives.WriteInt64BigEndian(at[4..], epochs.Markers[i].Start.Value);
        }

        batch.Put(StateKey.Of(partition, StateKind.EpochMarkers), value);
        if (epochs.LastVoters is not null)
        {
            batch.Put(StateKey.Of(partition, StateKind.VoterSets), EncodeChanges(epochs));
        }
    }

    private static byte[] EncodeChanges(LogEpochs epochs)
    {
        List<byte> value = [VotersVersion];
        VoterSets? before = null;
        foreach (EpochMarker marker in epochs.Markers)
        {
            if (marker.VoterSets is { } voterSets && voterSets != before)
            {
                var change = new byte[4 + voterSets.Length];
                BinaryPrimitives.WriteInt32BigEndian(change, marker.Epoch.Value);
                voterSets.WriteTo(change.AsSpan(4));
                value.AddRange(change);
                before = voterSets;
            }
        }

        return [.. value];
    }

    private static Dictionary<Epoch, VoterSets>? DecodeChanges(byte[]? value)
    {
        if (value is not [VotersVersion, _, ..])
        {
            return null;
        }

        var changes = new Dictionary<Epoch, VoterSets>();
        for (ReadOnlySpan<byte> rest = value.AsSpan(1); !rest.IsEmpty;)
        {
            if (rest.Length < 4 || !VoterSets.TryRead(rest[4..], out VoterSets? voterSets))
            {
                return null;
            }

            changes[new Epoch(BinaryPrimitives.ReadInt32BigEndian(rest))] = voterSets;
            rest = rest[(4 + voterSets.Length)..];
        }

        return changes;
    }
}
