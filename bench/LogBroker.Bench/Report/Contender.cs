using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>A system with one of its load programs. <paramref name="Fsyncs"/> is true if it acknowledges after an fsync.</summary>
internal sealed record Contender(string System, string Client, bool Fsyncs)
{
    public const string Ours = "logbroker";
    public const string Kafka = "kafka";

    public bool IsOurs => System == Ours;

    public bool HasDefaults => Fsyncs == IsOurs;

    public string SystemTitle => HasDefaults ? TitleOf(System) : $"{TitleOf(System)} with {Setting}";

    public string ClientTitle => Client switch
    {
        "sdk" => "SDK",
        "java" => "Java",
        "confluent" => "Confluent.Kafka",
        _ => Client,
    };

    private string Setting => IsOurs ? "durability=memory" : "flush.messages=1";

    public static Contender Of(RunResult run) => Of(run.System, run.Client, run.Class);

    public static Contender Of(string system, string client, DurabilityClass durability) =>
        new(system, client, Fsyncs: durability == DurabilityClass.Defaults ? system == Ours : durability == DurabilityClass.B);

    /// <summary>The four columns of a row: the two that fsync, then the two that do not.</summary>
    public static Contender[] ColumnsOf(string client) =>
    [
        Of(Ours, client, DurabilityClass.B), Of(Kafka, client, DurabilityClass.B),
        Of(Ours, client, DurabilityClass.A), Of(Kafka, client, DurabilityClass.A),
    ];

    public static string TitleOf(string system) => system switch
    {
        Ours => "LogBroker",
        Kafka => "Kafka",
        _ => system,
    };

    public override string ToString() => $"{SystemTitle} · {ClientTitle}";
}
