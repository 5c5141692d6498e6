using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Security;

/// <summary>
/// The audit log of authentications, denials and changes: one JSON object per line. Denials also go to the broker's log. Every change is
/// written. Other events are deduplicated over ten seconds and capped per kind, so that they cannot crowd out changes; the metrics count
/// all of them. Thread-safe.
/// </summary>
/// <param name="path">The file, or "" for none.</param>
/// <param name="metrics">Counts the events.</param>
/// <param name="time">The clock.</param>
/// <param name="log">The broker's log.</param>
public sealed class Audit(string path, SecurityMetrics metrics, TimeProvider time, ILogger log)
{
    private const int EventsPerKindMax = 500;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly HashSet<string> _written = [];
    private readonly Dictionary<string, int> _countByKind = [];
    private volatile AuditFile? _file;
    private long _periodAt = time.GetTimestamp();

    /// <summary>Opens the audit file. Returns the error, or null.</summary>
    internal string? Open() => path.Length == 0 ? null : (_file = new AuditFile(path, time, log)).Check();

    internal void Authenticated(Caller caller) => RecordOnce("signed-in", caller.Connection, caller.Identity, null);

    internal void Changed(Caller caller, string what) => Record("changed", caller.Connection, caller.Identity, what);

    public void Refused(ClientConnection client, string why) => RecordOnce("refused", client, null, why);

    internal void Denied(Caller caller, BrokerError error) =>
        RecordOnce("denied", caller.Connection, caller.Identity, error.Message, error);

    internal void Ended(Caller caller, string why) =>
        RecordOnce("ended", caller.Connection, caller.Identity, $"{caller.Identity.Principal} is disconnected: {why}");

    /// <summary>The listener and the address of a caller. A forwarded caller has those of its HTTP request.</summary>
    private static (string Listener, string Host) OriginOf(ClientConnection client, Identity? identity) =>
        identity?.ForwardedFor is { } host ? (ListenerKind.Http.Name, host.ToString()) : (client.Kind.Name, client.Host.ToString());

    private void Record(string name, ClientConnection client, Identity? identity, string? detail, BrokerError? error = null)
    {
        metrics.Audited(name, client.Kind);
        _file?.Append(LineOf(name, client, identity, detail, error));
    }

    private void RecordOnce(string name, ClientConnection client, Identity? identity, string? why, BrokerError? error = null)
    {
        (string listener, string host) = OriginOf(client, identity);
        if (!IsNew(name, $"{listener} {host} {identity?.User} {identity?.Method} {why}"))
        {
            metrics.Audited(name, client.Kind);
            return;
        }

        if (why is not null)
        {
            SecurityLog.Refused(log, listener, host, why);
        }

        Record(name, client, identity, why, error);
    }

    private bool IsNew(string kind, string what)
    {
        lock (_lock)
        {
            if (time.GetElapsedTime(_periodAt) >= Period)
            {
                _periodAt = time.GetTimestamp();
                _written.Clear();
                _countByKind.Clear();
            }

            int count = _countByKind.GetValueOrDefault(kind);
            bool isNew = count < EventsPerKindMax && _written.Add(what);
            _countByKind[kind] = isNew ? count + 1 : count;
            return isNew;
        }
    }

    private ReadOnlySpan<byte> LineOf(string name, ClientConnection client, Identity? identity, string? detail, BrokerError? error)
    {
        (string listener, string host) = OriginOf(client, identity);
        (string Key, string? Value)[] fields =
        [
            ("event", name),
            ("door", listener),
            ("host", host),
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
