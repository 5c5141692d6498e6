using System.Diagnostics.Metrics;
using LogBroker.Server.Configuration;
using LogBroker.Server.Metrics;

namespace LogBroker.Server.Security;

/// <summary>Audit, quota and certificate metrics. No label names a user. Thread-safe.</summary>
public sealed class SecurityMetrics : IDisposable
{
    private readonly Meter _meter = new(ServerMetrics.MeterName, ServerVersion.Text);
    private readonly Counter<long> _events;
    private readonly Counter<double> _throttled;

    internal SecurityMetrics(TlsCertificates? certificates, TlsCertificates? ofPeers)
    {
        _events = _meter.CreateCounter<long>("logbroker_audit_events_total", null, "Audit events, by event and listener (label door).");
        _throttled = _meter.CreateCounter<double>("logbroker_throttle_seconds_total", "s", "Time that clients were throttled, by quota.");
        if (certificates is not null && ofPeers is not null)
        {
            _meter.CreateObservableGauge(
                "logbroker_certificate_expiry_timestamp_seconds",
                () => Math.Min(certificates.Current.ExpiresAt.ToUnixTimeSeconds(), ofPeers.Current.ExpiresAt.ToUnixTimeSeconds()),
                "s",
                "When the certificate in use, or its CA, expires.");
        }
    }

    internal void Audited(string name, ListenerKind listener) => _events.Add(1, new("event", name), new("door", listener.Name));

    internal void Throttled(string quota, TimeSpan wait) => _throttled.Add(wait.TotalSeconds, tag: new("quota", quota));

    public void Dispose() => _meter.Dispose();
}
