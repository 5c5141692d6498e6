using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>Finds the handler of a request. Immutable.</summary>
internal sealed class KafkaHandlerTable
{
    private readonly IKafkaHandler?[] _byKey;

    public KafkaHandlerTable(IReadOnlyList<IKafkaHandler> handlers)
    {
        _byKey = new IKafkaHandler?[handlers.Max(handler => (int)handler.Api) + 1];
        foreach (IKafkaHandler handler in handlers)
        {
            _byKey[(int)handler.Api] = handler;
        }
    }

    /// <summary>The handler.</summary>
    /// <exception cref="KafkaFormatException">There is none for this key and version.</exception>
    public IKafkaHandler Find(in KafkaHeader header)
    {
        IKafkaHandler? handler = (ushort)header.Key < _byKey.Length ? _byKey[header.Key] : null;
        if (handler is null)
        {
            throw new KafkaFormatException($"the client requested API {header.Key}, which is not supported");
        }

        bool isSupported = (header.Version >= handler.VersionMin && header.Version <= handler.VersionMax)
            || handler.Api == KafkaApi.ApiVersions;
        return isSupported ? handler : throw new KafkaFormatException(
            $"the client sent {handler.Api} version {header.Version}; supported are {handler.VersionMin} to {handler.VersionMax}");
    }
}
