using System.Text.Json.Serialization;

namespace LogBroker.Cli;

/// <summary>The progress of <c>topic copy</c>, as <c>--state</c> keeps it.</summary>
/// <param name="SourceId">The id of the source: offsets mean nothing in another topic of the same name.</param>
/// <param name="TargetId">The id of the target; null until it exists.</param>
/// <param name="From">The <c>--from</c> that resumes the copy.</param>
/// <param name="AltersTarget">Whether the copy may add partitions to the target and lift its limits.</param>
/// <param name="Restore">The original values of the target's settings that the copy has changed and must restore.</param>
internal sealed partial record CopyState(
    string SourceId, string? TargetId, string From, bool AltersTarget, IReadOnlyDictionary<string, string?> Restore)
{
    /// <summary>Reads the state; null when the file is missing or empty.</summary>
    /// <exception cref="CliException">The file is not a state file, or is for another source.</exception>
    public static CopyState? Load(string path, string sourceId)
    {
        CopyState? state = StateFile.Load(path, CopyJson.Default.CopyState, "topic copy", static loaded => loaded.From.Contains('='));
        return state is null || state.SourceId == sourceId
            ? state
            : throw CliException.Usage($"--state: {path} is for another source, or for one that was deleted", StateFile.OtherFileHint);
    }

    /// <summary>Replaces the file atomically.</summary>
    /// <exception cref="CliException">It cannot be written.</exception>
    public void Save(string path) => StateFile.Save(path, this, CopyJson.Default.CopyState);

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(CopyState))]
    private sealed partial class CopyJson : JsonSerializerContext;
}
