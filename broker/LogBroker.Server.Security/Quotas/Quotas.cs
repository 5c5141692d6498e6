using System.Net;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>A quota as it applies to one client. Clients with the same account share the limit.</summary>
public readonly record struct Quota(QuotaEntity Account, string Key, double Limit);

/// <summary>
/// Tracks quota usage on this node. For each rate it stores the time until which the allowance is already spent; a burst of one second's
/// worth is allowed. Thread-safe.
/// </summary>
internal sealed class Quotas(Func<AccessState> state, TimeProvider time)
{
    private const double BurstSeconds = 1;
    private const double WaitSecondsMax = 3_600;
    private const int SweepThresholdMin = 1_024;

    private readonly Lock _lock = new();
    private readonly Dictionary<Quota, double> _usedUntil = [];
    private readonly Dictionary<QuotaEntity, int> _connections = [];
    private readonly long _startedAt = time.GetTimestamp();
    private int _sweepAt = SweepThresholdMin;

    /// <summary>The most specific quota of a client, in Kafka's order; null for none.</summary>
    public Quota? Find(string key, string user, string clientId)
    {
        var quotas = state().Quotas;
        if (quotas.IsEmpty)
        {
            return null;
        }

        foreach (string? ofUser in (ReadOnlySpan<string?>)[user, QuotaEntity.Default, null])
        {
            foreach (string? ofClient in (ReadOnlySpan<string?>)[clientId, QuotaEntity.Default, null])
            {
                if (quotas.TryGetValue((new QuotaEntity(ofUser, ofClient), key), out double limit))
                {
                    return new Quota(new QuotaEntity(ofUser is null ? null : user, ofClient is null ? null : clientId), key, limit);
                }
            }
        }

        return null;
    }

    /// <summary>The quota of an address, or null.</summary>
    public Quota? Find(string key, IPAddress host)
    {
        var quotas = state().Quotas;
        var account = new QuotaEntity(Ip: host.ToString());
        bool isFound = quotas.TryGetValue((account, key), out double limit)
            || quotas.TryGetValue((new QuotaEntity(Ip: QuotaEntity.Default), key), out limit);
        return isFound ? new Quota(account, key, limit) : null;
    }

    /// <summary>Counts an amount against a rate. Returns how long the client must wait before it uses more.</summary>
    public TimeSpan Charge(Quota? rate, double amount)
    {
        if (rate is not { } quota)
        {
            return TimeSpan.Zero;
        }

        lock (_lock)
        {
            double now = time.GetElapsedTime(_startedAt).TotalSeconds;
            if (_usedUntil.Count >= _sweepAt)
            {
                Sweep(now);
            }

            double until = _usedUntil[quota] = Math.Max(now, _usedUntil.GetValueOrDefault(quota)) + (amount / quota.Limit);
            return TimeSpan.FromSeconds(Math.Clamp(until - now - BurstSeconds, 0, WaitSecondsMax));
        }
    }

    /// <summary>Counts a connection, unless the account is at its limit.</summary>
    public bool TryConnect(Quota quota)
    {
        lock (_lock)
        {
            int count = _connections.GetValueOrDefault(quota.Account) + 1;
            if (count <= quota.Limit)
            {
                _connections[quota.Account] = count;
            }

            return count <= quota.Limit;
        }
    }

    /// <summary>A connection that was counted has ended.</summary>
    public void Disconnect(Quota quota)
    {
        lock (_lock)
        {
            if (--_connections[quota.Account] == 0)
            {
                _connections.Remove(quota.Account);
            }
        }
    }

    private void Sweep(double now)
    {
        foreach (var idle in _usedUntil.Where(used => used.Value < now).ToList())
        {
            _usedUntil.Remove(idle.Key);
        }

        _sweepAt = Math.Max(SweepThresholdMin, 2 * _usedUntil.Count);
    }
}
