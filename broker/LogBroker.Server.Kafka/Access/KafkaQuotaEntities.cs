using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>Converts quota entities to and from Kafka's form: parts with a type and a name (null for the default). Pure.</summary>
internal static class KafkaQuotaEntities
{
    private const string User = "user";
    private const string ClientId = "client-id";
    private const string Ip = "ip";

    /// <summary>The parts of an entity.</summary>
    public static (string Type, string? Name)[] PartsOf(QuotaEntity entity)
    {
        (string Type, string? Name)[] all = [(User, entity.User), (ClientId, entity.ClientId), (Ip, entity.Ip)];
        return [.. all.Where(part => part.Name is not null).Select(part => part.Name == QuotaEntity.Default ? (part.Type, null) : part)];
    }

    /// <summary>A name as it is stored: an address in its shortest form, because Java writes ::1 as 0:0:0:0:0:0:0:1.</summary>
    public static string? Normalize(string type, string? name) =>
        type == Ip && name is not null && AccessChecks.AddressOf(name) is { } address ? address.ToString() : name;

    /// <summary>Builds an entity from its parts.</summary>
    public static Result<QuotaEntity> EntityOf(IEnumerable<(string Type, string? Name)> parts)
    {
        var names = new Dictionary<string, string>();
        foreach ((string type, string? name) in parts)
        {
            string? problem = (type, name) switch
            {
                (not (User or ClientId or Ip), _) => $"is none of {User}, {ClientId} and {Ip}",
                (_, "") => "has an empty name",
                _ => names.TryAdd(type, Normalize(type, name) ?? QuotaEntity.Default) ? null : "is named twice",
            };
            if (problem is not null)
            {
                return RequestErrors.Invalid("entity type", ShownValue.Of(type), problem);
            }
        }

        return new QuotaEntity(names.GetValueOrDefault(User), names.GetValueOrDefault(ClientId), names.GetValueOrDefault(Ip));
    }
}
