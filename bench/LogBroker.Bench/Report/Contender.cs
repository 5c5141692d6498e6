using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>A system with one of its load programs. <paramref name="Fsyncs"/> is true if it acknowledges after an fsync.</summary>
internal sealed record Contender(string System, string Client, bool Fsyncs)
{
    public const string Ours = "logbroker";
    public const string Kafka = "kafka";

    /// <summary>True for LogBroker with <c>Storage:VerifyReads=false</c>.</summary>
    public bool SkipsVerification { get; init; }

    public bool IsOurs => System == Ours;

    public bool HasDefaults => Fsyncs == IsOurs && !SkipsVerification;

    public string SystemTitle => HasDefaults ? TitleOf(System) : $"{TitleOf(System)} with {Setting}";

    public string ClientTitle => Client switch
    {
        "sdk" => "SDK",
        "java" => "Java",
        "confluent" => "Confluent.Kafka",
        _ => Client,
    };

    private string Setting => this switch
    {
        { SkipsVerification: true } => "VerifyReads=false",
        { IsOurs: true } => "durability=memory",
        _ => "flush.messages=1",
    };

    public static Contender Of(RunResult run) => Of(run.System, run.Client, run.Class) with { SkipsVerification = run.SkipsVerification };

    public static Contender Of(string system, string client, Scenario scenario) =>
        Of(system, client, scenario.Class) with { SkipsVerification = scenario.SkipsVerification };

    public static Contender Of(string system, string client, DurabilityClass durability) =>
        new(system, client, Fsyncs: durability == DurabilityClass.Defaults ? system == Ours : durability == DurabilityClass.B);

    /// <summary>The columns of a row: the two that fsync, the two that do not, and the one that does not verify its reads.</summary>
    public static Contender[] ColumnsOf(string client) =>
    [
        Of(Ours, client, DurabilityClass.B), Of(Kafka, client, DurabilityClass.B),
        Of(Ours, client, DurabilityClass.A), Of(Kafka, client, DurabilityClass.A), Unverified(client),
    ];

    public static Contender Unverified(string client) => Of(Ours, client, DurabilityClass.Defaults) with { SkipsVerification = true };

    public static string TitleOf(string system) => system switch
    {
        Ours => "LogBroker",
        Kafka => "Kafka",
        _ => system,
    };

    public override string ToString() => $"{SystemTitle} · {ClientTitle}";
}
