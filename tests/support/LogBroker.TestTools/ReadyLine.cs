namespace LogBroker.TestTools;

/// <summary>
/// The ready line of logbrokerd: <c>LogBroker ready: grpc=HOST:PORT http=HOST:PORT kafka=HOST:PORT data=DIR node=N version=V</c>.
/// </summary>
/// <param name="Text">The line.</param>
/// <param name="Fields">Its values by name.</param>
public sealed record ReadyLine(string Text, IReadOnlyDictionary<string, string> Fields)
{
    private const string Begin = "LogBroker ready: ";

    /// <summary>HOST:PORT of gRPC.</summary>
    public string Grpc => Fields["grpc"];

    /// <summary>HOST:PORT of health and metrics.</summary>
    public string Http => Fields["http"];

    /// <summary>HOST:PORT of Kafka clients, or "" when they are not served.</summary>
    public string Kafka => Fields.GetValueOrDefault("kafka", "");

    /// <summary>The broker's version.</summary>
    public string Version => Fields.GetValueOrDefault("version", "unknown");

    /// <summary>Null for any other line.</summary>
    public static ReadyLine? TryParse(string line) =>
        line.StartsWith(Begin, StringComparison.Ordinal)
            ? new ReadyLine(line, FieldsOf(line[Begin.Length..]))
            : null;

    private static Dictionary<string, string> FieldsOf(string text) => text.Split(' ')
        .Select(field => field.Split('=', 2))
        .Where(field => field.Length == 2)
        .ToDictionary(field => field[0], field => field[1]);
}
