using LogBroker.Kafka;
using LogBroker.Protocol;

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
            throw new KafkaFormatException($"{ClientOf(header)} requested API {header.Key}, which is not supported");
        }

        if (handler.Api == KafkaApi.ApiVersions || (header.Version >= handler.ServedVersionMin && header.Version <= handler.VersionMax))
        {
            return handler;
        }

        string advice = header.Version < handler.ServedVersionMin
            ? ". The client is too old: upgrade it, or raise the Kafka version in its settings"
            : "";
        throw new KafkaFormatException(
            $"{ClientOf(header)} sent {handler.Api} version {header.Version}; "
            + $"supported are {handler.ServedVersionMin} to {handler.VersionMax}{advice}");
    }

    private static string ClientOf(in KafkaHeader header) =>
        header.ClientId is { Length: > 0 } id ? $"client {ShownValue.Of(id)}" : "the client";
}
