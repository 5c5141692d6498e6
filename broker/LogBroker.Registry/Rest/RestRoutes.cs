namespace LogBroker.Registry;

/// <summary>The routes of Confluent's REST API that this registry serves.</summary>
internal static class RestRoutes
{
    private const string Any = "*";

    private static readonly Route[] All =
    [
        new("GET", "", _ => Task.FromResult<object>(new { })),
        new("GET", "schemas", SchemaRoutes.List),
        new("GET", "schemas/types", SchemaRoutes.Types),
        new("GET", "schemas/ids/*", SchemaRoutes.ById),
        new("GET", "schemas/ids/*/schema", SchemaRoutes.Text),
        new("GET", "schemas/ids/*/versions", SchemaRoutes.Versions),
        new("GET", "schemas/ids/*/subjects", SchemaRoutes.Subjects),
        new("GET", "schemas/guids/*", SchemaRoutes.ByGuid),
        new("GET", "subjects", SubjectRoutes.List),
        new("POST", "subjects/*", SubjectRoutes.Find),
        new("DELETE", "subjects/*", SubjectRoutes.DeleteSubject),
        new("GET", "subjects/*/versions", SubjectRoutes.Versions),
        new("POST", "subjects/*/versions", SubjectRoutes.Register),
        new("GET", "subjects/*/versions/*", SubjectRoutes.Version),
        new("DELETE", "subjects/*/versions/*", SubjectRoutes.DeleteVersion),
        new("GET", "subjects/*/versions/*/schema", SubjectRoutes.Text),
        new("GET", "subjects/*/versions/*/referencedby", SubjectRoutes.ReferencedBy),
        new("POST", "compatibility/subjects/*/versions", SubjectRoutes.Check),
        new("POST", "compatibility/subjects/*/versions/*", SubjectRoutes.Check),
        .. ((string[])["", "/*"]).SelectMany(subject => (Route[])
        [
            new("GET", "config" + subject, SettingsRoutes.GetLevel),
            new("PUT", "config" + subject, SettingsRoutes.SetLevel),
            new("DELETE", "config" + subject, SettingsRoutes.ResetLevel),
            new("GET", "mode" + subject, SettingsRoutes.GetMode),
            new("PUT", "mode" + subject, SettingsRoutes.SetMode),
            new("DELETE", "mode" + subject, SettingsRoutes.ResetMode),
        ]),
    ];

    /// <summary>
    /// Finds the route of a request, and the segments that it leaves open. The target is split before it is decoded, because subjects may
    /// contain %2F. An unknown path must be a 404: serializers probe for newer routes, and fail at any other error.
    /// </summary>
    public static (Route Route, string[] Values) Find(string method, string rawTarget)
    {
        string path = !rawTarget.StartsWith('/') && Uri.TryCreate(rawTarget, UriKind.Absolute, out Uri? url)
            ? url.AbsolutePath
            : rawTarget.Split('?')[0];

        // A base address that ends with a slash makes some clients send two. An empty subject must not select the registry's settings.
        string[] segments = path.TrimStart('/').Split('/');
        bool isEmptyName = segments is ["config" or "mode", ""] && method != "GET";
        if (segments is [_, .., ""] && !isEmptyName)
        {
            segments = segments[..^1];
        }

        Route[] matches = Array.FindAll(All, route => route.Matches(segments));
        Route found = Array.Find(matches, route => route.Method == (method == "HEAD" ? "GET" : method)) ?? throw (matches.Length == 0
            ? RegistryException.Invalid(404, $"this registry has no route {ShownValue.Of(path)}")
            : RegistryException.Invalid(405, $"{ShownValue.Of(path)} takes only {string.Join(", ", matches.Select(r => r.Method))}"));
        return (found, [.. segments.Where((_, at) => found.Segments[at] == Any).Select(Uri.UnescapeDataString)]);
    }

    internal sealed record Route(string Method, string Path, Func<RestCall, Task<object>> Serve)
    {
        /// <summary>Its label in the metrics, such as <c>GET /schemas/ids/*</c>.</summary>
        public string Name { get; } = $"{Method} /{Path}";

        public string[] Segments { get; } = Path.Split('/');

        public bool Matches(string[] segments) =>
            segments.Length == Segments.Length && Segments.Zip(segments).All(pair => pair.First == Any || pair.First == pair.Second);
    }
}
