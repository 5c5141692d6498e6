using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace LogBroker.Client.Extensions;

/// <summary>A registered handler or consumer that joins a group.</summary>
/// <param name="Cluster">The key of the client; null for the client without a key.</param>
/// <param name="Entry">The name of its entry in <see cref="LogBrokerSettings.Consumers"/>.</param>
/// <param name="Description">Names it in an error.</param>
internal sealed record RegisteredMember(string? Cluster, string Entry, string Description);

/// <summary>Refuses settings that give two members of a group the same <see cref="ConsumerOptions.GroupInstanceId"/>.</summary>
internal sealed class StaticMemberValidation(IEnumerable<RegisteredMember> members) : IValidateOptions<LogBrokerSettings>
{
    public static void Register(IServiceCollection services, RegisteredMember member)
    {
        services.AddSingleton(member);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<LogBrokerSettings>, StaticMemberValidation>());
    }

    public ValidateOptionsResult Validate(string? name, LogBrokerSettings options)
    {
        var known = new Dictionary<(string Group, string Id), RegisteredMember>();
        foreach (RegisteredMember member in members.Where(m => (m.Cluster ?? Options.DefaultName) == name))
        {
            if (!options.Consumers.TryGetValue(member.Entry, out ConsumerOptions? entry) || string.IsNullOrEmpty(entry.GroupInstanceId))
            {
                continue;
            }

            (string Group, string Id) identity = (entry.GroupId, entry.GroupInstanceId);
            if (known.TryGetValue(identity, out RegisteredMember? first))
            {
                string entries = string.Join(" and ", new[] { first.Entry, member.Entry }.Distinct().Select(static e => $"Consumers:{e}"));
                return ValidateOptionsResult.Fail(
                    $"{entries}: GroupInstanceId is \"{identity.Id}\" for {first.Description} and {member.Description}, "
                    + $"so they would fence each other in group {identity.Group}; give each a group of its own, or register each under "
                    + "its own entry of Consumers, with the same GroupId and a different GroupInstanceId");
            }

            known.Add(identity, member);
        }

        return ValidateOptionsResult.Success;
    }
}
