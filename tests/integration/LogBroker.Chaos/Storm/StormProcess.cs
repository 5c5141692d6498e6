namespace LogBroker.Chaos;

/// <summary>The parent's handle to a member process. Only one thread changes it.</summary>
internal sealed class StormProcess(int id, NodeProcess process)
{
    /// <summary>Its number in the history.</summary>
    public int Id => id;

    public NodeProcess Process => process;

    /// <summary>When to resume it, on the clock of the history; 0 while it runs.</summary>
    public long ResumeAtNs { get; set; }

    /// <summary>When it was last resumed.</summary>
    public long ResumedNs { get; set; }
}
