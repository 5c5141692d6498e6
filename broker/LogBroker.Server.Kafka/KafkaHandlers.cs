namespace LogBroker.Server.Kafka;

/// <summary>All Kafka request handlers. An API without one is not advertised to clients.</summary>
public static class KafkaHandlers
{
    /// <summary>One handler for each API.</summary>
    public static IReadOnlyList<IKafkaHandler> Of(KafkaHandlerSettings settings)
    {
        List<IKafkaHandler> handlers =
        [
            .. KafkaAdminHandlers.Of(settings),
            .. KafkaDataHandlers.Of(settings),
            .. KafkaGroupHandlers.Of(settings),
            .. KafkaShareGroupHandlers.Of(settings),
            .. KafkaTransactionHandlers.Of(settings.Broker),
            new DescribeSchemasHandler(settings.Broker),
            new SaslHandshakeHandler(),
            new SaslAuthenticateHandler(),
        ];
        return [.. handlers.Select(handler => MetadataReadyGuard.Guard(handler, settings.Broker)), new ApiVersionsHandler(handlers)];
    }
}
