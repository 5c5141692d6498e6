using LogBroker.Client;
using LogBroker.Mirror.Source.Registry;
using LogBroker.Protocol;

namespace LogBroker.Mirror.Schemas;

/// <summary>The source's schemas after an import. Immutable.</summary>
/// <param name="Ids">The ids that the source has.</param>
/// <param name="Refused">Those of them that the target lacks or knows as another schema, each with the reason.</param>
/// <param name="Notes">What was not copied as it is.</param>
/// <param name="HighestId">The highest id that the source has given or skipped.</param>
internal sealed record CopiedSchemas(
    IReadOnlySet<SchemaId> Ids, IReadOnlyDictionary<SchemaId, string> Refused, IReadOnlyList<MirrorNote> Notes, int HighestId);

/// <summary>
/// Gives the target the source's schemas with their ids, versions, soft deletions and compatibility levels. It remembers what it has done,
/// so a later run costs only the changes. A version that the target refuses is not tried again. Not thread-safe.
/// </summary>
internal sealed class SchemaImport(SchemasAdmin target, Action<string> notify)
{
    private const int ChainMax = 100;

    private readonly Dictionary<(string Subject, int Version), Outcome> _outcomes = [];
    private readonly Dictionary<string, (SchemaCompatibility? Level, string? Problem)> _levels = [];
    private readonly Dictionary<Guid, bool> _hasHidden = [];

    /// <summary>The target's versions of the subjects that this run has needed.</summary>
    private readonly Dictionary<string, IReadOnlyList<SchemaVersion>> _existing = [];
    private int _imported;

    /// <summary>Versions in a context have ids of their own, which LogBroker does not support.</summary>
    public static bool IsInContext(string subject) => subject.StartsWith(":.", StringComparison.Ordinal);

    /// <summary>Throws only for failures that may pass.</summary>
    public async Task<CopiedSchemas> RunAsync(SourceRegistry source, CancellationToken ct)
    {
        _existing.Clear();
        SourceVersion[] versions = [.. source.Versions.Where(v => !IsInContext(v.Version.Subject)).OrderBy(v => v.Version.Id)];
        foreach (SourceVersion version in versions)
        {
            await CopyAsync(source, version, depth: 0, ct);
        }

        // Newest first, because a version cannot be deleted while a live one refers to it.
        foreach (SourceVersion version in versions.Reverse().Where(v => v.Version.IsDeleted))
        {
            await SoftDeleteAsync(version, ct);
        }

        foreach (string subject in source.Levels.Keys.Union(_levels.Keys).Where(subject => !IsInContext(subject)).ToArray())
        {
            await CopyLevelAsync(subject, source.Levels.TryGetValue(subject, out SchemaCompatibility level) ? level : null, ct);
        }

        if (_imported > 0)
        {
            notify($"copied schema versions: {_imported}");
            _imported = 0;
        }

        return await SummarizeAsync(source, versions, ct);
    }

    private static (string, int) KeyOf(SourceVersion version) => (version.Version.Subject, version.Version.Version);

    private static MirrorNote Note(string subject, string text) =>
        new(subject == SourceRegistry.AllSubjects ? "schema registry" : "subject " + ShownValue.Of(subject), text);

    private async Task<Outcome> CopyAsync(SourceRegistry source, SourceVersion version, int depth, CancellationToken ct)
    {
        if (_outcomes.GetValueOrDefault(KeyOf(version)) is { } known && known.Id == version.Version.Id && known.Text == version.Schema.Text)
        {
            return known;
        }

        var outcome = new Outcome(version.Version.Id, version.Schema.Text);
        try
        {
            outcome.Problem = await FindObstacleAsync(source, version, depth, ct);
            outcome.Stored = outcome.Problem is null ? await StoreAsync(version, ct) : null;
        }
        catch (LogBrokerException e) when (e.IsRefusal())
        {
            outcome.Problem = "the target refuses it: " + e.Message;
        }

        _outcomes[KeyOf(version)] = outcome;
        return outcome;
    }

    /// <summary>Copies the version's references. Each must keep its number, or the reference would lead to another schema.</summary>
    private async Task<string?> FindObstacleAsync(SourceRegistry source, SourceVersion version, int depth, CancellationToken ct)
    {
        if (version.Unsupported is { } part)
        {
            return $"it has {part}, which LogBroker does not support";
        }

        foreach (SubjectReference reference in version.Schema.References)
        {
            SourceVersion? referenced = source.Subjects.GetValueOrDefault(reference.Subject)?.GetValueOrDefault(reference.Version);
            if (referenced is null || depth == ChainMax
                || (await CopyAsync(source, referenced, depth + 1, ct)).Stored?.Version != reference.Version)
            {
                return $"it refers to {ShownValue.Of(reference.Subject)} version {reference.Version}, which cannot be copied as it is";
            }
        }

        return null;
    }

    /// <summary>Records name only the id. So if another schema has the version's number, it is stored under the next one.</summary>
    private async Task<SchemaVersion> StoreAsync(SourceVersion version, CancellationToken ct)
    {
        SchemaVersion wanted = version.Version;
        if (!_existing.TryGetValue(wanted.Subject, out IReadOnlyList<SchemaVersion>? existing))
        {
            existing = await target.AllVersionsAsync(wanted.Subject, ct);
        }

        SchemaVersion? sameNumber = existing.FirstOrDefault(v => v.Version == wanted.Version);
        SchemaVersion? present = sameNumber is null || sameNumber.Id == wanted.Id
            ? sameNumber
            : existing.LastOrDefault(v => v.Id == wanted.Id);
        _existing[wanted.Subject] = existing;
        if (present is not null && await target.CompareAsync(version, ct) == SchemaMatch.Same)
        {
            return present;
        }

        int number = present?.Version ?? (sameNumber is null ? wanted.Version : 0);
        SchemaRegistration stored = await target.ImportAsync(wanted with { Version = number }, version.Schema, version.Guid, ct);
        _existing[wanted.Subject] = [.. existing, stored.Version];
        if (stored.IsNew)
        {
            _imported++;
        }

        return stored.Version;
    }

    private async Task SoftDeleteAsync(SourceVersion version, CancellationToken ct)
    {
        Outcome outcome = _outcomes[KeyOf(version)];
        if (outcome is not { Stored: { IsDeleted: false } live, Problem: null })
        {
            return;
        }

        try
        {
            outcome.Stored = (await target.ImportAsync(live with { IsDeleted = true }, version.Schema, version.Guid, ct)).Version;
        }
        catch (LogBrokerException e) when (e.IsRefusal())
        {
            outcome.Problem = "the target refuses its deletion: " + e.Message;
        }
    }

    private async Task CopyLevelAsync(string subject, SchemaCompatibility? level, CancellationToken ct)
    {
        if (_levels.TryGetValue(subject, out var copied) && copied.Level == level)
        {
            return;
        }

        string? scope = subject == SourceRegistry.AllSubjects ? null : subject;
        try
        {
            SubjectSettings settings = await target.GetSettingsAsync(scope, ct);
            bool isSet = settings.OwnCompatibility == level || (scope is null && settings.Compatibility == level);
            if (!isSet)
            {
                await target.SetCompatibilityAsync(scope, level, ct);
            }

            _levels[subject] = (level, null);
        }
        catch (LogBrokerException e) when (e.IsRefusal())
        {
            _levels[subject] = (level, "the target refuses its compatibility level: " + e.Message);
        }
    }

    private async Task<CopiedSchemas> SummarizeAsync(SourceRegistry source, SourceVersion[] versions, CancellationToken ct)
    {
        HashSet<SchemaId> copied = [.. versions.Where(v => _outcomes[KeyOf(v)].Stored is not null).SelectMany(v => v.Ids())];
        Dictionary<SchemaId, string> refused = [];
        List<MirrorNote> notes = [.. _levels.Where(l => l.Value.Problem is not null).Select(l => Note(l.Key, l.Value.Problem!))];
        notes.AddRange(source.Subjects.Keys.Where(IsInContext)
            .Select(s => Note(s, "it is in a context, which LogBroker does not support")));
        foreach (SourceVersion version in versions)
        {
            (string subject, int number, int id, _) = version.Version;
            Outcome outcome = _outcomes[KeyOf(version)];
            if (outcome.Problem is { } problem)
            {
                notes.Add(Note(subject, $"version {number}, with id {id}, is not copied: {problem}"));
                foreach (SchemaId name in version.Ids().Where(name => !copied.Contains(name)))
                {
                    refused[name] = $"{version.Name}: {problem}";
                }
            }
            else if (outcome.Stored!.Version != number)
            {
                notes.Add(Note(subject, $"version {number}, with id {id}, is version {outcome.Stored.Version} in the target, which had a "
                    + "version of that number already"));
            }
        }

        foreach ((int id, Guid guid) in source.Hidden.Where(hidden => !copied.Contains(new SchemaId(hidden.Key))))
        {
            if (!_hasHidden.TryGetValue(guid, out bool isInTarget))
            {
                isInTarget = (await target.TryGetVisibleAsync(new SchemaId(id), ct))?.Guid == guid;
                _hasHidden[guid] = isInTarget;
            }

            if (!isInTarget)
            {
                const string Reason = "the source's user lacks the permission Describe on its subject";
                refused[new SchemaId(id)] = Reason;
                refused[new SchemaId(guid)] = Reason;
            }
        }

        int highestId = versions.Select(v => v.Version.Id).Append(source.HighestId).Max();
        return new CopiedSchemas(copied.Union(refused.Keys).ToHashSet(), refused, notes, highestId);
    }

    /// <summary>What became of the version with this id and text.</summary>
    private sealed record Outcome(int Id, string Text)
    {
        /// <summary>The version in the target, or null.</summary>
        public SchemaVersion? Stored { get; set; }

        public string? Problem { get; set; }
    }
}
