using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>A system with one of its load programs.</summary>
internal sealed record Contender(string System, string Client)
{
    public const string Ours = "logbroker";
    public const string Kafka = "kafka";

    public bool IsOurs => System == Ours;

    public string SystemTitle => TitleOf(System);

    public string ClientTitle => Client switch
    {
        "sdk" => "SDK",
        "java" => "Java",
        _ => Client,
    };

    public static Contender Of(RunResult run) => new(run.System, run.Client);

    public static string TitleOf(string system) => system switch
    {
        Ours => "LogBroker",
        Kafka => "Kafka",
        _ => system,
    };

    public override string ToString() => $"{SystemTitle} · {ClientTitle}";
}
