using LogBroker.Coordinators;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>Error codes and names shared by the group handlers.</summary>
internal static class GroupCodes
{
    /// <summary>The code for an error, or for none.</summary>
    public static short CodeOf(BrokerError? error) =>
        (short)(error?.Code == ErrorCode.NotAuthorized ? KafkaErrors.Of(error) : CoordinatorErrors.Of(error));

    /// <summary>Kafka's name of a kind of group.</summary>
    public static string NameOf(GroupKind kind) => kind == GroupKind.Classic ? "classic" : "consumer";
}
