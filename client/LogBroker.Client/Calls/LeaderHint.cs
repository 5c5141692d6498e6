using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The leader that a NOT_LEADER error names. Fields that the error lacks are 0 or null.</summary>
internal readonly record struct LeaderHint(int NodeId, string? Address, int Epoch)
{
    /// <summary>Reads the metadata of <see cref="ErrorCode.NotLeader"/>; false when it names no leader.</summary>
    public static bool TryRead(LogBrokerException error, out LeaderHint hint)
    {
        hint = default;
        if (error.Reason != ErrorCode.NotLeader)
        {
            return false;
        }

        string? address = error.Details.GetValueOrDefault("leaderAddress");
        hint = new LeaderHint(
            NumberOf(error, "leaderNodeId"), address is null ? null : ServerList.TryParseOne(address), NumberOf(error, "leaderEpoch"));
        return hint.NodeId > 0;
    }

    /// <summary>A number from the error's metadata; 0 if it is missing or malformed.</summary>
    public static int NumberOf(LogBrokerException error, string key) =>
        int.TryParse(error.Details.GetValueOrDefault(key), NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : 0;
}
