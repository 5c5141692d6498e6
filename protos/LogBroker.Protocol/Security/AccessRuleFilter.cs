namespace LogBroker.Protocol;

/// <summary>Selects ACLs. A null property matches everything.</summary>
public sealed record AccessRuleFilter
{
    /// <summary>The principal, as the rule has it.</summary>
    public string? Principal { get; init; }

    /// <summary>The operation, as the rule has it.</summary>
    public AccessOperation? Operation { get; init; }

    /// <summary>The kind of resource.</summary>
    public AccessResource? Resource { get; init; }

    /// <summary>The name as the rule has it; with <see cref="AccessPattern.Match"/>, a name that the rule covers.</summary>
    public string? Name { get; init; }

    /// <summary>The pattern type.</summary>
    public AccessPattern? Pattern { get; init; }

    /// <summary>The host, as the rule has it.</summary>
    public string? Host { get; init; }

    /// <summary>Whether the rule allows or denies.</summary>
    public AccessPermission? Permission { get; init; }

    /// <summary>True when the rule is chosen.</summary>
    public bool Matches(AccessRule rule) =>
        (Principal is null || Principal == rule.Principal)
        && (Operation is null || Operation == rule.Operation)
        && (Resource is null || Resource == rule.Resource)
        && (Host is null || Host == rule.Host)
        && (Permission is null || Permission == rule.Permission)
        && (Pattern is null or AccessPattern.Match || Pattern == rule.Pattern)
        && (Name is null || (Pattern == AccessPattern.Match ? rule.Covers(Name) : Name == rule.Name));
}
