using LogBroker.Kafka.Compare;
using LogBroker.Kafka.Compare.Scenarios;

const string Usage = """
    Asks Apache Kafka and LogBroker the same, and prints where the answers differ. Exits with 1 when a difference is not in
    KnownDifferences.cs.

      --kafka-home DIR  an unpacked distribution of Kafka, which needs Java; default: the variable KAFKA_HOME. Without one the answers count
                        that were recorded
      --record          only asks Kafka, and writes its answers into Recorded/, which the tests compare with
      --only NAME       one scenario
    """;

string? home = Environment.GetEnvironmentVariable("KAFKA_HOME");
bool isRecording = false;
string? only = null;
for (int i = 0; i < args.Length; i++)
{
    switch (args[i])
    {
        case "--kafka-home" when i + 1 < args.Length:
            home = args[++i];
            break;
        case "--only" when i + 1 < args.Length:
            only = args[++i];
            break;
        case "--record":
            isRecording = true;
            break;
        default:
            Console.Error.WriteLine(Usage);
            return 2;
    }
}

var scripts = AllScenarios.List.Where(s => only is null || s.Name == only).ToList();
if (scripts.Count == 0)
{
    Console.Error.WriteLine($"there is no scenario {only}; there are: {string.Join(", ", AllScenarios.List.Select(s => s.Name))}");
    return 2;
}

bool hasKafka = !string.IsNullOrEmpty(home);
if (!hasKafka)
{
    Console.WriteLine("no Kafka was given (--kafka-home DIR, or the variable KAFKA_HOME): LogBroker is compared with recorded answers");
}

await using var kafka = hasKafka ? await KafkaServer.StartAsync(home!) : null;
if (isRecording)
{
    foreach (var script in kafka is null ? [] : scripts)
    {
        await File.WriteAllTextAsync(Recording.PathOf(script.Name), (await Player.PlayAsync(kafka!.Address, script)).ToString());
    }

    return hasKafka ? 0 : 2;
}

await using var logBroker = await LogBrokerUnderTest.StartAsync();
int unknown = 0;
var listed = KnownDifferences.All.ToHashSet();
foreach (var script in scripts)
{
    var theirs = kafka is null ? Recording.Load(script.Name) : await Player.PlayAsync(kafka.Address, script);
    var differences = Comparison.Of(theirs, await Player.PlayAsync(logBroker.KafkaServers, script));
    var unlisted = differences.Where(d => !KnownDifferences.All.Any(known => known.Covers(d))).ToList();
    unknown += unlisted.Count;
    listed.RemoveWhere(known => differences.Any(known.Covers));
    Console.WriteLine(
        $"{script.Name}: {theirs.Steps.Count} answers, {differences.Count} fields differ, {unlisted.Count} of them not in the list");
    foreach (var difference in unlisted)
    {
        Console.WriteLine($"  {difference}");
    }
}

foreach (var gone in only is null ? listed : [])
{
    Console.WriteLine($"no longer differs, and can leave the list: {gone.Reason}");
}

return unknown == 0 ? 0 : 1;
