using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server;

/// <summary>
/// The audit log of authentications, denials and changes: one JSON object per line. Denials also go to the broker's log. Every change is
/// written. Other events are deduplicated over ten seconds and capped per kind, so that they cannot crowd out changes; the metrics count
/// all of them. Thread-safe.
/// </summary>
/// <param name="path">The file, or "" for none.</param>
/// <param name="metrics">Counts the events.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The broker's log.</param>
internal sealed class Audit(string path, SecurityMetrics metrics, TimeProvider time, ILogger log)
{
    private const int OfKindInPeriodMax = 500;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly HashSet<string> _written = [];
    private readonly Dictionary<string, int> _ofKind = [];
    private volatile AuditFile? _file;
    private long _periodAt = time.GetTimestamp();

    /// <summary>Opens the audit file. Returns the error, or null.</summary>
    public string? Open() => path.Length == 0 ? null : (_file = new AuditFile(path, time, log)).Check();

    public void SignedIn(Caller caller) => NoteOnce("signed-in", caller.Visit, caller.Identity, null);

    public void Changed(Caller caller, string what) => Note("changed", caller.Visit, caller.Identity, what);

    public void Refused(Visit visit, string why) => NoteOnce("refused", visit, null, why);

    public void Denied(Caller caller, BrokerError error) => NoteOnce("denied", caller.Visit, caller.Identity, error.Message, error);

    public void Ended(Caller caller, string why) =>
        NoteOnce("ended", caller.Visit, caller.Identity, $"{caller.Identity.Principal} is disconnected: {why}");

    private void Note(string name, Visit visit, Identity? identity, string? detail, BrokerError? error = null)
    {
        metrics.Audited(name, visit.Door);
        _file?.Append(LineOf(name, visit, identity, detail, error));
    }

    private void NoteOnce(string name, Visit visit, Identity? identity, string? why, BrokerError? error = null)
    {
        if (!IsNews(name, $"{visit.Door.Name} {visit.Host} {identity?.User} {identity?.Method} {why}"))
        {
            metrics.Audited(name, visit.Door);
            return;
        }

        if (why is not null)
        {
            SecurityLog.Refused(log, visit.Door.Name, visit.Host.ToString(), why);
        }

        Note(name, visit, identity, why, error);
    }

    private bool IsNews(string kind, string what)
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_periodAt) >= Period)
            {
                _periodAt = time.GetTimestamp();
                _written.Clear();
                _ofKind.Clear();
            }

            int count = _ofKind.GetValueOrDefault(kind);
            bool isNews = count < OfKindInPeriodMax && _written.Add(what);
            _ofKind[kind] = isNews ? count + 1 : count;
            return isNews;
        }
    }

    private ReadOnlySpan<byte> LineOf(string name, Visit visit, Identity? identity, string? detail, BrokerError? error)
    {
        (string Key, string? Value)[] fields =
        [
            ("event", name),
            ("door", visit.Door.Name),
            ("host", visit.Host.ToString()),
            ("principal", identity?.Principal),
            ("method", identity?.Method),
            ("operation", error?.Metadata["operation"]),
            ("resource", error?.Metadata["resource"]),
            ("name", error?.Metadata["name"]),
            ("detail", detail),
        ];
        var line = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(line, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            json.WriteString("time", time.GetUtcNow().UtcDateTime);
            foreach ((string key, string? value) in fields.Where(field => field.Value is not null))
            {
                json.WriteString(key, value);
            }

            json.WriteEndObject();
        }

        line.Write("\n"u8);
        return line.WrittenSpan;
    }
}
