using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Security;

/// <summary>
/// The node's current certificates. The files are read every second and compared by content, because file times and inotify miss the
/// symlink swap by which Kubernetes renews a secret. Unusable files are ignored. Thread-safe.
/// </summary>
public sealed class TlsCertificates : IDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningTime = TimeSpan.FromDays(14);

    private readonly TlsFiles _files;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ITimer _timer;
    private readonly Lock _lock = new();
    private volatile TlsMaterial _current;
    private volatile string? _refusal;
    private string? _lastProblem;
    private string _text = "";

    internal TlsCertificates(TlsFiles files, TlsMaterial first, TimeProvider time, ILogger log)
    {
        _files = files;
        _current = first;
        _time = time;
        _log = log;
        _timer = time.CreateTimer(_ => Reload(), null, Period, Period);
    }

    /// <summary>The certificates for new connections.</summary>
    public TlsMaterial Current => _current;

    /// <summary>The revoked certificates, or null without a revocation list.</summary>
    public RevocationFile? Revocations { get; init; }

    /// <summary>
    /// A problem for the operator, or null. Short-lived certificates are reported only in the last tenth of their lifetime.
    /// </summary>
    internal string? Problem
    {
        get
        {
            TlsMaterial material = _current;
            DateTimeOffset now = _time.GetUtcNow();
            var expiring = material.InUse
                .Where(used => used.NotAfter - now < WarningTime && used.NotAfter - now < (used.NotAfter - used.NotBefore) / 10)
                .MinBy(used => used.NotAfter);
            if (_refusal is { } refusal)
            {
                return $"the changed certificate files are not used: {refusal}";
            }

            if (expiring is null)
            {
                return Revocations?.Current.ProblemOf(material.InUse);
            }

            return $"the certificate {ShownValue.Of(expiring.Subject)} {(expiring.NotAfter > now ? "expires" : "expired")} "
                + $"at {expiring.NotAfter.ToUniversalTime():u}";
        }
    }

    public void Dispose() => _timer.Dispose();

    private void Reload()
    {
        lock (_lock)
        {
            try
            {
                string text = _files.ReadText();
                if (text != _text)
                {
                    _current = _files.Read(_time.GetUtcNow());
                    _text = text;
                    var own = _current.Identity.TargetCertificate;
                    SecurityLog.CertificateInUse(_log, own.Subject, own.SerialNumber, _current.ExpiresAt, _current.Authorities.Count);
                }

                _refusal = null;
                _lastProblem = null;
            }
            catch (Exception e)
            {
                // Certificate and key are not replaced atomically, so report an error only if it persists.
                if (e.Message == _lastProblem && e.Message != _refusal)
                {
                    _refusal = e.Message;
                    SecurityLog.CertificateRefused(_log, e.Message);
                }

                _lastProblem = e.Message;
            }
        }
    }
}
