using LogBroker.Protocol;

namespace LogBroker.Server.Configuration;

/// <summary>One configuration error, printed on one line: source, key, value, problem and remedy.</summary>
public sealed record ConfigError(string Source, string Key, string? Value, string Problem, string Remedy)
{
    /// <summary>True for a host name that does not resolve; it may resolve once the network is up.</summary>
    public bool IsUnresolvedName { get; init; }

    public override string ToString()
    {
        string subject = Value is null ? Key : $"{Key} = {ShownValue.Of(Value)}";
        return subject.Length == 0 ? $"{Source}: {Problem}; {Remedy}" : $"{Source}: {subject}: {Problem}; {Remedy}";
    }
}
