namespace LogBroker.Registry;

/// <summary>Refuses a request to the registry. The gRPC service and the REST API each translate its error.</summary>
public sealed class RegistryException(BrokerError error) : Exception(error.Message)
{
    /// <summary>The reason.</summary>
    public BrokerError Error => error;

    internal static void ThrowIf(BrokerError? error)
    {
        if (error is not null)
        {
            throw new RegistryException(error);
        }
    }

    internal static T ValueOf<T>(Result<T> result) => result.IsOk ? result.Value : throw new RegistryException(result.Error);

    internal static RegistryException Invalid(int restCode, string message) =>
        new(SchemaErrors.WithRestCode(restCode, ErrorCode.InvalidArgument, message));
}
