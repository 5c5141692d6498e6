namespace LogBroker.Schemas;

/// <summary>Collects the reasons why a reader cannot read a writer's records, and bounds the work of looking for them.</summary>
internal sealed class Conflicts(SchemaRoles roles)
{
    private const int StepsMax = 2_000_000;

    private readonly List<string> _messages = [];
    private long _steps;

    public string Reader => roles.Reader;

    public string Writer => roles.Writer;

    public IReadOnlyList<string> Messages => _steps <= StepsMax ? _messages :
    [
        $"comparing {Reader} with {Writer} exceeds the limit of {StepsMax} steps or nests too deeply; "
        + "simplify the schemas, or set the subject's compatibility level to NONE",
    ];

    public void Add(string path, string problem)
    {
        string message = $"{path}: {problem}";
        if (_messages.Count < SchemaLimits.MessagesMax && !_messages.Contains(message))
        {
            _messages.Add(message);
        }
    }

    /// <summary>Counts work. After false the check must end, and the schemas count as incompatible.</summary>
    public bool TrySpend(int steps = 1) => (_steps += steps) <= StepsMax;

    public void GiveUp() => _steps = StepsMax + 1;
}
