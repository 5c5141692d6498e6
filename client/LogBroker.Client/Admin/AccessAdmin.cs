using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// Manages users, ACLs and quotas. The controller applies each change atomically; other nodes see it shortly afterwards. Every call throws
/// <see cref="LogBrokerException"/> if it is rejected. Thread-safe.
/// </summary>
public sealed class AccessAdmin
{
    // Reads go to the controller too, because other nodes may not have its latest changes yet.
    internal static readonly CallRules Query = CallRules.SlowQuery(null) with { NeedsController = true };

    internal static readonly CallRules Change = Query with { IsChange = true, IsRead = false };

    // A retry would report that there was nothing to delete.
    private static readonly CallRules Deletion = Change with { IsRepeatable = false };

    private readonly BrokerCalls _calls;

    internal AccessAdmin(BrokerCalls calls) => _calls = calls;

    /// <summary>Returns the principal that the broker sees for this client. Needs no permission.</summary>
    public async Task<CallerDescription> WhoAmIAsync(CancellationToken cancellationToken = default)
    {
        WhoAmIResponse response = await CallAsync(AccessMethods.WhoAmI, new(), Query, cancellationToken).ConfigureAwait(false);
        return new CallerDescription(response.Principal, response.Method, response.Unrestricted) { Groups = response.Groups.ToArray() };
    }

    /// <summary>Creates a user, or replaces the password (8 to 1,024 bytes). A client without TLS sends it unencrypted.</summary>
    public Task SetUserAsync(string name, string password, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(password);
        return CallAsync(AccessMethods.SetUser, new() { Name = name, Password = password }, Change, cancellationToken);
    }

    /// <summary>Deletes a user's password, and ends the calls that authenticated with it. The user's ACLs remain.</summary>
    /// <exception cref="LogBrokerException">With <see cref="ErrorCode.UnknownUser"/> if the user does not exist.</exception>
    public Task DeleteUserAsync(string name, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        return CallAsync(AccessMethods.DeleteUser, new() { Name = name }, Deletion, cancellationToken);
    }

    /// <summary>Lists the users who have a password, ordered by name.</summary>
    public async Task<IReadOnlyList<UserDescription>> ListUsersAsync(CancellationToken cancellationToken = default)
    {
        ListUsersResponse response = await CallAsync(AccessMethods.ListUsers, new(), Query, cancellationToken).ConfigureAwait(false);
        return [.. response.Users.Select(static u => new UserDescription(u.Name, [.. u.Mechanisms]))];
    }

    /// <summary>Creates ACLs. An ACL that already exists is not an error.</summary>
    /// <exception cref="ArgumentException">The host of a rule is empty.</exception>
    public Task CreateRulesAsync(IEnumerable<AccessRule> rules, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(rules);
        return CallAsync(AccessMethods.CreateAcls, new() { Rules = { rules.Select(MessageOf) } }, Change, cancellationToken);
    }

    /// <summary>Deletes the matching ACLs and returns them. A filter with no fields set matches all.</summary>
    /// <exception cref="ArgumentException">A string in the filter is empty.</exception>
    public Task<IReadOnlyList<AccessRule>> DeleteRulesAsync(AccessRuleFilter filter, CancellationToken cancellationToken = default) =>
        DeleteRulesMatchingAnyAsync([filter], cancellationToken);

    /// <summary>As <see cref="DeleteRulesAsync"/>, for up to 1,000 filters in one change.</summary>
    public async Task<IReadOnlyList<AccessRule>> DeleteRulesMatchingAnyAsync(
        IEnumerable<AccessRuleFilter> filters, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filters);
        var request = new DeleteAclsRequest { Filters = { filters.Select(MessageOf) } };
        DeleteAclsResponse response = await CallAsync(AccessMethods.DeleteAcls, request, Deletion, cancellationToken).ConfigureAwait(false);
        return [.. response.Deleted.Select(AccessMessages.RuleOf)];
    }

    /// <summary>Lists the matching ACLs (all if the filter is null), ordered by principal, resource and name.</summary>
    /// <exception cref="ArgumentException">A string in the filter is empty.</exception>
    public async Task<IReadOnlyList<AccessRule>> ListRulesAsync(
        AccessRuleFilter? filter = null, CancellationToken cancellationToken = default)
    {
        var request = new ListAclsRequest { Filter = MessageOf(filter ?? new AccessRuleFilter()) };
        ListAclsResponse response = await CallAsync(AccessMethods.ListAcls, request, Query, cancellationToken).ConfigureAwait(false);
        return [.. response.Rules.Select(AccessMessages.RuleOf)];
    }

    /// <summary>Sets one of <see cref="QuotaKeys"/>.</summary>
    public Task SetQuotaAsync(QuotaEntity entity, string key, double value, CancellationToken cancellationToken = default) =>
        AlterQuotasAsync(entity, [new(key, value)], [], cancellationToken);

    /// <summary>Removes one of <see cref="QuotaKeys"/>.</summary>
    public Task DeleteQuotaAsync(QuotaEntity entity, string key, CancellationToken cancellationToken = default) =>
        AlterQuotasAsync(entity, [], [key], cancellationToken);

    /// <summary>Sets and removes several of <see cref="QuotaKeys"/> in one change.</summary>
    public Task AlterQuotasAsync(
        QuotaEntity entity,
        IEnumerable<KeyValuePair<string, double>> set,
        IEnumerable<string> unset,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(set);
        ArgumentNullException.ThrowIfNull(unset);
        var request = new AlterQuotaRequest { Subject = AccessMessages.ToMessage(entity), Set = { set.ToDictionary() }, Unset = { unset } };
        return CallAsync(AccessMethods.AlterQuota, request, Change, cancellationToken);
    }

    /// <summary>Lists all quotas.</summary>
    public async Task<IReadOnlyList<QuotaDescription>> ListQuotasAsync(CancellationToken cancellationToken = default)
    {
        ListQuotasResponse response = await CallAsync(AccessMethods.ListQuotas, new(), Query, cancellationToken).ConfigureAwait(false);
        return [.. response.Quotas.Select(static q => new QuotaDescription(AccessMessages.EntityOf(q.Subject), q.Values.ToDictionary()))];
    }

    // On the wire an empty string matches everything. A caller whose variable was accidentally empty does not want that.
    internal static Acl MessageOf(AccessRule rule) => rule.Host is ""
        ? throw new ArgumentException($"the Host of a rule for {ShownValue.Of(rule.Principal)} is empty; give an IP address, or *")
        : AccessMessages.ToMessage(rule);

    private static Acl MessageOf(AccessRuleFilter filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        string? empty = filter switch
        {
            { Principal: "" } => "Principal",
            { Name: "" } => "Name",
            { Host: "" } => "Host",
            _ => null,
        };
        return empty is null
            ? AccessMessages.ToMessage(filter)
            : throw new ArgumentException($"the {empty} of the filter is empty; give one, or null to match all", nameof(filter));
    }

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, CallRules rules, CancellationToken cancellation) =>
        (await _calls.CallAsync(method, request, rules, cancellation).ConfigureAwait(false)).Response;
}
