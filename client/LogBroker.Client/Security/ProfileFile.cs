using System.Text.Json;
using System.Text.Json.Serialization;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// The profiles that <c>logbroker profile</c> keeps: in the file <c>LOGBROKER_PROFILES</c>, else in <c>logbroker/profiles.json</c> below
/// <c>XDG_CONFIG_HOME</c> or <c>~/.config</c>. Not thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class ProfileFile
{
    private ProfileFile(string? location) => Location = location;

    /// <summary>The file; null when the environment names no home directory.</summary>
    public string? Location { get; }

    /// <summary>The profile that is used when none is named, or null.</summary>
    public string? Current { get; set; }

    /// <summary>The profiles by name. Each names its servers.</summary>
    public IDictionary<string, ClientProfile> Profiles { get; } = new Dictionary<string, ClientProfile>(StringComparer.Ordinal);

    /// <summary>Reads the file. A missing file has no profiles.</summary>
    /// <param name="environment">Reads a variable; null for those of the process.</param>
    /// <exception cref="InvalidDataException">It cannot be read, is damaged, or contains secrets and is world-readable.</exception>
    public static ProfileFile Load(Func<string, string?>? environment = null)
    {
        var file = new ProfileFile(Locate(environment ?? Environment.GetEnvironmentVariable));
        if (Path.Exists(file.Location))
        {
            file.Read(file.Location);
        }

        return file;
    }

    /// <summary>The profile of this name.</summary>
    /// <exception cref="ArgumentException">No such profile exists.</exception>
    public ClientProfile Get(string name) => Profiles.TryGetValue(name, out ClientProfile? profile) ? profile : throw new ArgumentException(
        $"there is no profile {ShownValue.Of(name)} in {Location ?? "any file"}; "
        + (Profiles.Count == 0 ? "logbroker profile set makes one" : $"there are: {string.Join(", ", Profiles.Keys)}"));

    /// <summary>Replaces the file atomically with one that only its owner can read.</summary>
    /// <exception cref="InvalidDataException">A profile names no servers.</exception>
    /// <exception cref="IOException">It cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">Write access is denied.</exception>
    public void Save()
    {
        var file = new FileInfo(Location ?? throw new IOException("HOME is not set; name a file for profiles in LOGBROKER_PROFILES"));
        RequireServers();
        string target = file.LinkTarget is null ? file.FullName : file.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
        if (target == "/dev/null")
        {
            throw new IOException("profiles are turned off by /dev/null; name a file for them in LOGBROKER_PROFILES");
        }

        using var replacement = new FileReplacement();
        replacement.Add(target, JsonSerializer.Serialize(new Content(Current, Profiles), Json.Default.Content) + "\n", isSecret: true);
        replacement.Commit();
    }

    private static string? Locate(Func<string, string?> environment)
    {
        string? home = ProfileLayers.Text(environment, "HOME") ?? ProfileLayers.Text(environment, "USERPROFILE");
        string? configuration = ProfileLayers.Text(environment, "XDG_CONFIG_HOME") ?? (home is null ? null : Path.Combine(home, ".config"));
        return ProfileLayers.Text(environment, "LOGBROKER_PROFILES")
            ?? (configuration is null ? null : Path.Combine(configuration, "logbroker", "profiles.json"));
    }

    private void Read(string file)
    {
        string text = PemFiles.ReadText(file);
        Content? content;
        try
        {
            content = string.IsNullOrWhiteSpace(text) ? null : JsonSerializer.Deserialize(text, Json.Default.Content);
        }
        catch (JsonException e)
        {
            // No inner exception: its message quotes the text, which contains passwords.
            throw new InvalidDataException(
                $"{file}, line {e.LineNumber + 1}: wrong JSON, or an unknown or repeated key, at {e.Path}; correct or delete the file");
        }

        Current = content?.Current;
        foreach (KeyValuePair<string, ClientProfile> entry in content?.Profiles ?? new Dictionary<string, ClientProfile>())
        {
            Profiles.Add(entry);
        }

        RequireServers();
        if (!OperatingSystem.IsWindows() && Profiles.Values.Any(static p => (p.Password ?? p.Token) is not null)
            && File.GetUnixFileMode(file).HasFlag(UnixFileMode.OtherRead))
        {
            throw new InvalidDataException($"{file} has a password or token, and everybody can read it; run: chmod 600 {file}");
        }
    }

    private void RequireServers()
    {
        foreach ((string name, ClientProfile? profile) in Profiles)
        {
            try
            {
                ServerList.Parse(profile?.Servers ?? "");
            }
            catch (FormatException e)
            {
                throw new InvalidDataException($"{Location}, profile {ShownValue.Of(name)}: {e.Message}", e);
            }
        }
    }

    private sealed record Content(string? Current, IDictionary<string, ClientProfile>? Profiles);

    [JsonSourceGenerationOptions(
        AllowDuplicateProperties = false,
        AllowTrailingCommas = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        WriteIndented = true)]
    [JsonSerializable(typeof(Content))]
    private sealed partial class Json : JsonSerializerContext;
}
