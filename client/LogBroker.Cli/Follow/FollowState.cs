using System.Text.Json.Serialization;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The progress of <c>produce --follow</c>, as saved by <c>--state</c>.</summary>
/// <param name="Topic">Where the records went.</param>
/// <param name="Mark">The file's fingerprint.</param>
/// <param name="Records">The number of the file's records that a resumed run skips.</param>
internal sealed partial record FollowState(string Topic, FileFingerprint Mark, long Records)
{
    /// <summary>With <c>--from end</c>: the records that end within this many bytes of the file are not sent.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long OldBytes { get; init; }

    /// <summary>With <c>-i csv</c>: the header that applies to the rows.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public CsvHeader? Header { get; init; }

    /// <summary>Reads the state; null when the file is missing or empty.</summary>
    /// <exception cref="CliException">The file is not a state file, or is for another topic.</exception>
    public static FollowState? Load(string path, string topic)
    {
        FollowState? state = StateFile.Load(path, Json.Default.FollowState, "produce", static loaded =>
            loaded is { Records: >= 0, Mark.Bytes: >= 0, OldBytes: >= 0, Header: not { Separator: '"' or '\r' or '\n' } });
        return state is null || state.Topic == topic
            ? state
            : throw CliException.Usage($"--state: {path} is for topic {ShownValue.Of(state.Topic)}", StateFile.OtherFileHint);
    }

    /// <summary>Replaces the file atomically.</summary>
    /// <exception cref="CliException">It cannot be written.</exception>
    public void Save(string path) => StateFile.Save(path, this, Json.Default.FollowState);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(FollowState))]
    private sealed partial class Json : JsonSerializerContext;
}
