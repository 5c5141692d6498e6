using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Mirror;

internal static class Refusals
{
    /// <summary>True if the target did not make a change, and a retry would fail the same way.</summary>
    public static bool IsRefusal(this LogBrokerException e) => !e.IsRetriable && e.Reason != ErrorCode.OutcomeUnknown;

    /// <summary>The same for calls that pass on names and offsets of the source, which the SDK itself may reject.</summary>
    public static bool IsRefusedInput(this Exception e) =>
        e is ArgumentException || (e is LogBrokerException failure && failure.IsRefusal());
}
