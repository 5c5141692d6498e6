using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;

namespace LogBroker.Kafka.Compare;

/// <summary>
/// Formats responses as lines "path = value", and normalizes what varies between runs: ids are numbered as they appear, times and addresses
/// get names, and arrays are sorted by name. Fields with default values are left out. One instance formats the responses of one run, in
/// order.
/// </summary>
internal sealed partial class ResponseText(string suffix, long baseMs, IReadOnlyDictionary<Guid, string> topics)
{
    private const long RecordsMs = 60_000;

    /// <summary>The fields that identify an array element, in order of preference.</summary>
    private static readonly string[] Keys =
    [
        "Name", "Topic", "TopicName", "GroupId", "Key", "ResourceName", "TopicId", "PartitionIndex", "Index", "Partition", "PartitionId",
        "ApiKey", "NodeId", "BrokerId", "ReplicaId", "BatchIndex", "LogDir", "GroupInstanceId", "MemberId",
    ];

    /// <summary>Error messages may differ from Kafka's, so only their presence is compared.</summary>
    private static readonly string[] Messages = ["ErrorMessage", "BatchIndexErrorMessage", "Documentation"];

    /// <summary>Fields whose values depend on earlier requests.</summary>
    private static readonly string[] Epochs = ["LeaderEpoch", "CommittedLeaderEpoch", "MemberEpoch", "GroupEpoch", "AssignmentEpoch"];

    /// <summary>Fields that depend on the disk or on the number of retries.</summary>
    private static readonly string[] Amounts = ["PartitionSize", "TotalBytes", "UsableBytes", "Port", "FinalizedFeaturesEpoch"];

    private readonly Dictionary<Guid, string> _topics = new(topics);
    private readonly Dictionary<(string Kind, object Id), int> _numbers = [];

    /// <summary>Formats a response. An empty message gives one line.</summary>
    public IReadOnlyList<string> Of(object response)
    {
        var lines = new List<string>();
        Struct("", response, null, lines);
        return lines.Count > 0 ? lines : ["nothing but defaults"];
    }

    private void Struct(string path, object value, PropertyInfo? key, List<string> lines)
    {
        Learn(value);
        object empty = Activator.CreateInstance(value.GetType())!;
        foreach (var property in value.GetType().GetProperties().Where(p => p != key && p.Name != "ThrottleTimeMs"))
        {
            object? field = property.GetValue(value);
            if (!IsSame(field, property.GetValue(empty)))
            {
                Field(path + property.Name, property, field, lines);
            }
        }
    }

    private void Field(string path, PropertyInfo property, object? field, List<string> lines)
    {
        switch (field)
        {
            case null:
                lines.Add($"{path} = null");
                break;
            case byte[] bytes:
                lines.Add($"{path} = {Printable(bytes)}");
                break;
            case Array { Length: 0 }:
                lines.Add($"{path} = []");
                break;
            case Array items when IsStruct(items.GetType().GetElementType()!):
                Structs(path, items, lines);
                break;
            case Array items:
                lines.Add($"{path} = [{string.Join(", ", items.Cast<object>().Select(i => Scalar(property.Name, i)))}]");
                break;
            case KafkaRecords records:
                lines.AddRange(BatchText.Of(records, Scalar).Select((batch, i) => $"{path}[{i}] = {batch}"));
                break;
            case not null when IsStruct(field.GetType()):
                int before = lines.Count;
                Struct(path + ".", field, null, lines);
                if (lines.Count == before)
                {
                    lines.Add($"{path} = empty");
                }

                break;
            default:
                lines.Add($"{path} = {Scalar(property.Name, field)}");
                break;
        }
    }

    private void Structs(string path, Array items, List<string> lines)
    {
        foreach (object item in items)
        {
            Learn(item);
        }

        var inOrder = items.Cast<object>()
            .Select(item => (Item: item, Key: KeyOf(item)))
            .Select(i => (i.Item, i.Key, Name: i.Key is null ? "" : Scalar(i.Key.Name, i.Key.GetValue(i.Item)!).Trim('"')))
            .OrderBy(i => i.Key is { PropertyType.IsPrimitive: true } number
                ? Convert.ToInt64(number.GetValue(i.Item), CultureInfo.InvariantCulture)
                : 0)
            .ThenBy(i => i.Name, StringComparer.Ordinal);
        var seen = new Dictionary<string, int>();
        foreach (var (item, key, name) in inOrder)
        {
            int times = seen[name] = seen.GetValueOrDefault(name) + 1;
            string named = times == 1 ? $"{path}[{name}]" : $"{path}[{name} #{times}]";
            int before = lines.Count;
            Struct(named + ".", item, key, lines);
            if (lines.Count == before)
            {
                lines.Add($"{named} = nothing else");
            }
        }
    }

    private static PropertyInfo? KeyOf(object item) => Keys
        .Select(item.GetType().GetProperty)
        .FirstOrDefault(p => p is not null && p.GetValue(item) is { } value && !"".Equals(value) && !Guid.Empty.Equals(value));

    /// <summary>Once an id has appeared with a name, it is printed as that name.</summary>
    private void Learn(object value)
    {
        var type = value.GetType();
        if (type.GetProperty("TopicId")?.GetValue(value) is Guid id && id != Guid.Empty
            && (type.GetProperty("Name") ?? type.GetProperty("TopicName"))?.GetValue(value) is string { Length: > 0 } name)
        {
            _topics[id] = name;
        }
    }

    private string Scalar(string name, object value) => value switch
    {
        short code when name.EndsWith("ErrorCode", StringComparison.Ordinal) => $"{(KafkaError)code}",
        _ when Amounts.Contains(name) => "some",
        int epoch when epoch > 0 && Epochs.Contains(name) => "an epoch",
        0 when name is "LeaderEpoch" or "CommittedLeaderEpoch" => "an epoch",
        int session when name == "SessionId" => $"session {Number("session", session)}",
        long producer when name is "ProducerId" && producer >= 0 => $"producer {Number("producer", producer)}",
        long time when time >= baseMs && time < baseMs + RecordsMs => $"t+{time - baseMs}",
        long time when time >= baseMs => "now",
        Guid id when _topics.TryGetValue(id, out string? topic) => $"id of {topic.Replace(suffix, "", StringComparison.Ordinal)}",
        Guid id => $"id {Number("id", id)}",
        string when Messages.Contains(name) => "some text",
        string when name is "ClusterId" or "Host" or "LogDir" => "some",
        string text when name is "MemberId" or "Leader" => Member(text),
        string text => $"\"{text.Replace(suffix, "", StringComparison.Ordinal)}\"",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture)!,
    };

    /// <summary>Keeps ids that a client chose. In other ids, replaces the part that the broker generated with a number.</summary>
    private string Member(string id) => ServerMade().Replace(
        id.Replace(suffix, "", StringComparison.Ordinal), made => $"<{Number("member", made.Value)}>");

    /// <summary>Numbers the values of a kind in order of appearance, from 1.</summary>
    private int Number(string kind, object id)
    {
        if (!_numbers.TryGetValue((kind, id), out int number))
        {
            _numbers[(kind, id)] = number = _numbers.Keys.Count(k => k.Kind == kind) + 1;
        }

        return number;
    }

    private string Printable(byte[] bytes)
    {
        var text = new StringBuilder();
        foreach (char c in Encoding.Latin1.GetString(bytes))
        {
            text.Append(c is >= ' ' and <= '~' ? c : $"\\x{(int)c:x2}");
        }

        return $"\"{text.Replace(suffix, "")}\"";
    }

    private static bool IsStruct(Type type) => type.IsClass && type != typeof(string) && !type.IsArray;

    private static bool IsSame(object? a, object? b) => (a, b) switch
    {
        (KafkaRecords x, KafkaRecords y) => x.IsNull && y.IsNull,
        (IList { Count: 0 }, IList { Count: 0 }) => true,
        (null, null) => true,
        (null, _) or (_, null) => false,
        _ when a.GetType().IsValueType || a is string => a.Equals(b),
        _ => false,
    };

    [GeneratedRegex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|^[A-Za-z0-9_-]{22}$|^[0-9a-f]{32}$")]
    private static partial Regex ServerMade();
}
