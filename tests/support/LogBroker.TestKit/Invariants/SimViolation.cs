namespace LogBroker.TestKit;

/// <summary>An invariant violation, with the invariant's name and the evidence.</summary>
internal sealed class SimViolation(string name, string what) : Exception($"{name}: {what}")
{
    public string Name => name;
}
