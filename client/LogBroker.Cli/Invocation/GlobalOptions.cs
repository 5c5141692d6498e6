using System.CommandLine;

namespace LogBroker.Cli;

/// <summary>The options that every command takes, before or after its name.</summary>
internal sealed class GlobalOptions
{
    public Option<string?> Servers { get; } = Options.Text(
        "--servers", "-s", "HOST:PORT,…", "Bootstrap servers; default LOGBROKER_SERVERS, then the profile's, then localhost:7070.");

    public Option<string?> Profile { get; } =
        Options.Text("--profile", null, "NAME", "Saved servers and credentials; default LOGBROKER_PROFILE, then the current one.");

    public Option<bool> Tls { get; } = Options.Switch("--tls", null, "Use TLS. The next three options imply it.");

    /// <summary>The directory with the CA certificate, the client certificate and its key.</summary>
    public Option<string?> TlsDirectory { get; } =
        Options.Text("--tls-dir", null, "DIR", "A directory with ca.crt, and with your tls.crt and tls.key.");

    /// <summary>The CA certificates.</summary>
    public Option<string?> TlsAuthority { get; } = Options.Text("--tls-ca", null, "FILE", "CAs to trust; default the system's.");

    public Option<string?> User { get; } =
        Options.Text("--user", null, "NAME", "Authenticate as this user. Prompts for the password, or reads LOGBROKER_PASSWORD_FILE.");

    public Option<string?> Output { get; } = Options.Choice(
        "--output",
        "-o",
        "FORMAT",
        "table, tsv, json, jsonl or csv. Default: table on a terminal, else tab-separated values without a header.",
        "table",
        "tsv",
        "json",
        "jsonl",
        "csv");

    public Option<bool> Spreadsheet { get; } = Options.Switch(
        "--spreadsheet", null, "With -o csv: a byte-order mark, \\r\\n, and ' before text that looks like a formula.");

    public Option<string?> Timeout { get; } = Options.Text(
        "--timeout", null, "TIME",
            "How long to wait for the broker, such as 500ms, 10s or 5m. Default 10s; produce and consume retry for 2m.");

    public Option<bool> Quiet { get; } = Options.Switch("--quiet", "-q", "Write nothing but data and errors.");

    public Option<bool> Verbose { get; } =
        Options.Switch("--verbose", "-v", "Log details to stderr: connections, retries, stack traces.");

    public Option<bool> NoColor { get; } = Options.Switch("--no-color", null, "No colours; NO_COLOR in the environment does the same.");

    /// <summary>All global options, in the order of the help.</summary>
    public IReadOnlyList<Option> All =>
        [Servers, Profile, Tls, TlsDirectory, TlsAuthority, User, Output, Spreadsheet, Timeout, Quiet, Verbose, NoColor];
}
