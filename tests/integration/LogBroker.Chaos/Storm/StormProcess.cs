namespace LogBroker.Chaos;

/// <summary>A member of the group as its starter sees it. One thread changes it.</summary>
internal sealed class StormProcess(int id, NodeProcess process)
{
    /// <summary>Its number in the history.</summary>
    public int Id => id;

    public NodeProcess Process => process;

    /// <summary>When it is to go on, on the clock of the history; 0 while it runs.</summary>
    public long ResumeAtNs { get; set; }

    /// <summary>When it last went on.</summary>
    public long ResumedNs { get; set; }
}
