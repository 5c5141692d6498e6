using System.Globalization;
using LogBroker.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace LogBroker.Client.Extensions;

/// <summary>Health checks in addition to that of the cluster itself.</summary>
public sealed class LogBrokerHealthOptions
{
    /// <summary>Groups whose lag is checked; none by default.</summary>
    public IList<string> Groups { get; } = [];

    /// <summary>With more records of lag than this a group is degraded. Default 10,000; null for no bound.</summary>
    public long? LagDegraded { get; set; } = 10_000;

    /// <summary>With more records of lag than this a group is unhealthy. Default null: no bound.</summary>
    public long? LagUnhealthy { get; set; }

    /// <summary>
    /// When a record has waited for longer than this, its group is degraded. Default null: no bound, and no reads to find that time.
    /// </summary>
    public TimeSpan? LagTimeDegraded { get; set; }

    /// <summary>Checks the bounds.</summary>
    /// <exception cref="ArgumentException">A bound is negative; the message names it.</exception>
    public void Validate()
    {
        Check(LagDegraded, 0, nameof(LagDegraded));
        Check(LagUnhealthy, 0, nameof(LagUnhealthy));
        Check(LagTimeDegraded, TimeSpan.Zero, nameof(LagTimeDegraded));
    }

    internal void CopyFrom(LogBrokerHealthOptions other)
    {
        foreach (string group in other.Groups.ToArray())
        {
            Groups.Add(group);
        }

        LagDegraded = other.LagDegraded;
        LagUnhealthy = other.LagUnhealthy;
        LagTimeDegraded = other.LagTimeDegraded;
    }

    private static void Check<T>(T? bound, T min, string name)
        where T : struct, IComparable<T>
    {
        if (bound is { } value && value.CompareTo(min) < 0)
        {
            throw new ArgumentException($"{name} is {value}; it must be at least {min}, or null for no bound");
        }
    }
}

/// <summary>Registers the health check.</summary>
public static class LogBrokerHealth
{
    /// <summary>
    /// Adds a health check of the application's client. It uses the client's own connections, and replaces the check of the same
    /// name that <see cref="LogBrokerHosting.AddLogBrokerClient"/> adds.
    /// <list type="bullet">
    /// <item>Unhealthy (or <paramref name="failureStatus"/>): no broker can be reached, or a group exceeds its unhealthy threshold.</item>
    /// <item>Degraded: the cluster reports that it is not healthy, or a group's lag exceeds a threshold or is unknown.</item>
    /// </list>
    /// Where a group has committed nothing, its lag counts from the start of the partition.
    /// </summary>
    /// <param name="builder">The builder.</param>
    /// <param name="configure">Adds groups and bounds to those of <see cref="LogBrokerSettings.Health"/>; null for none.</param>
    /// <param name="serviceKey">The key of the client; null for the client without a key.</param>
    /// <param name="name">The name of the check; null for <c>logbroker</c>, or <c>logbroker-KEY</c> with a key.</param>
    /// <param name="failureStatus">What a failure is reported as; null for unhealthy.</param>
    /// <param name="tags">Tags of the check.</param>
    /// <param name="timeout">How long it may take; null for as long as the client's own timeouts.</param>
    public static IHealthChecksBuilder AddLogBroker(
        this IHealthChecksBuilder builder,
        Action<LogBrokerHealthOptions>? configure = null,
        string? serviceKey = null,
        string? name = null,
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null,
        TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        name ??= DefaultName(serviceKey);
        builder.Services.AddSingleton(new ExplicitCheck(name));
        AddOptions(builder.Services, name)
            .Configure<IOptionsMonitor<LogBrokerSettings>>((options, settings) => options.CopyFrom(HealthOf(settings, serviceKey)))
            .Configure(options => configure?.Invoke(options));
        return builder.Add(new HealthCheckRegistration(name, p => CreateCheck(p, name, serviceKey), failureStatus, tags, timeout));
    }

    /// <summary>Adds the check with its defaults. Another check of the same name replaces it, whichever is added first.</summary>
    internal static void AddAutomatic(IServiceCollection services, string? serviceKey)
    {
        string name = DefaultName(serviceKey);
        AddOptions(services, name).Configure<IOptionsMonitor<LogBrokerSettings>, IEnumerable<ExplicitCheck>>((options, settings, others) =>
        {
            // An explicit check of this name fills the same options.
            if (!others.Contains(new ExplicitCheck(name)))
            {
                options.CopyFrom(HealthOf(settings, serviceKey));
            }
        });
        var automatic = new HealthCheckRegistration(name, p => CreateCheck(p, name, serviceKey), failureStatus: null, tags: null);
        services.AddHealthChecks().Add(automatic);
        services.PostConfigure<HealthCheckServiceOptions>(checks =>
        {
            if (checks.Registrations.Any(other => other != automatic && other.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
            {
                checks.Registrations.Remove(automatic);
            }
        });
    }

    private static string DefaultName(string? serviceKey) => serviceKey is null ? "logbroker" : "logbroker-" + serviceKey;

    private static OptionsBuilder<LogBrokerHealthOptions> AddOptions(IServiceCollection services, string name)
    {
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<LogBrokerHealthOptions>, HealthValidation>());
        return services.AddOptions<LogBrokerHealthOptions>(name).ValidateOnStart();
    }

    private static LogBrokerHealthOptions HealthOf(IOptionsMonitor<LogBrokerSettings> settings, string? serviceKey) =>
        settings.Get(serviceKey ?? Options.DefaultName).Health;

    private static LogBrokerHealthCheck CreateCheck(IServiceProvider provider, string name, string? serviceKey) => new(
        new ClusterServices(provider, serviceKey).Client, provider.GetRequiredService<IOptionsMonitor<LogBrokerHealthOptions>>().Get(name));

    private sealed record ExplicitCheck(string Name);
}

/// <summary>Checks the bounds when the host starts.</summary>
internal sealed class HealthValidation : IValidateOptions<LogBrokerHealthOptions>
{
    public ValidateOptionsResult Validate(string? name, LogBrokerHealthOptions options)
    {
        try
        {
            options.Validate();
            return ValidateOptionsResult.Success;
        }
        catch (ArgumentException e)
        {
            return ValidateOptionsResult.Fail($"health check {name}: {e.Message}");
        }
    }
}

/// <summary>Checks the cluster's health and the lag of the configured groups.</summary>
internal sealed class LogBrokerHealthCheck(LogBrokerClient client, LogBrokerHealthOptions options) : IHealthCheck
{
    /// <summary>The maximum number of partitions named in a message.</summary>
    private const int NamedMax = 5;

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            (bool isHealthy, string summary) = await QueryClusterAsync(cancellationToken).ConfigureAwait(false);
            var data = new Dictionary<string, object> { ["cluster"] = summary };
            HealthStatus worst = isHealthy ? HealthStatus.Healthy : HealthStatus.Degraded;
            var messages = new List<string> { summary };
            foreach (string group in options.Groups.Distinct(StringComparer.Ordinal))
            {
                HealthStatus one = await CheckGroupAsync(group, data, messages, cancellationToken).ConfigureAwait(false);
                if (one < worst)
                {
                    worst = one;
                }
            }

            if (worst == HealthStatus.Unhealthy)
            {
                worst = context.Registration.FailureStatus;
            }

            return new HealthCheckResult(worst, string.Join("; ", messages), data: data);
        }
        catch (LogBrokerException e)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, e.Message, e);
        }
    }

    private async Task<(bool IsHealthy, string Summary)> QueryClusterAsync(CancellationToken cancellation)
    {
        try
        {
            ClusterStatus status = await client.Cluster.GetStatusAsync(cancellation).ConfigureAwait(false);
            return (status.IsHealthy, status.Summary);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
        {
            return (true, $"{e.Endpoint} is reachable and accepts this client, which is not authorized to describe the cluster");
        }
    }

    private async Task<HealthStatus> CheckGroupAsync(
        string group, Dictionary<string, object> data, List<string> messages, CancellationToken cancellation)
    {
        GroupLag lag;
        try
        {
            lag = await client.Groups.GetLagAsync(group, options.LagTimeDegraded is not null, cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownGroup)
        {
            messages.Add($"group {group} does not exist yet");
            return HealthStatus.Healthy;
        }

        data["lag." + group] = (object?)lag.Records ?? "?";
        if (lag.HeldBack is > 0 and long heldBack)
        {
            data["heldBack." + group] = heldBack;
            messages.Add(string.Create(CultureInfo.InvariantCulture, $"a transaction holds back {heldBack} offsets from group {group}"));
        }

        long known = lag.Partitions.Sum(static p => p.Records ?? 0);
        TimeSpan age = lag.Partitions.Max(static p => p.Time) ?? TimeSpan.Zero;
        bool isLate = options.LagTimeDegraded is { } limit && age > limit;
        HealthStatus status = known > options.LagUnhealthy ? HealthStatus.Unhealthy
            : known > options.LagDegraded || isLate ? HealthStatus.Degraded
            : HealthStatus.Healthy;
        if (status != HealthStatus.Healthy)
        {
            string time = isLate ? string.Create(CultureInfo.InvariantCulture, $" and {age.TotalSeconds:0} s") : string.Empty;
            messages.Add(string.Create(CultureInfo.InvariantCulture, $"group {group} is {known} records{time} behind"));
        }

        // An unknown lag may be arbitrarily large.
        PartitionLag[] unknown =
            [.. lag.Partitions.Where(p => p.Records is null || (options.LagTimeDegraded is not null && p.Time is null))];
        if (unknown.Length > 0)
        {
            string more = unknown.Length > NamedMax ? $" and {unknown.Length - NamedMax} others" : string.Empty;
            messages.Add($"the lag of group {group} is not known for {string.Join(", ", unknown.Take(NamedMax).Select(Name))}{more}");
        }

        return unknown.Length > 0 && status == HealthStatus.Healthy ? HealthStatus.Degraded : status;
    }

    private static string Name(PartitionLag partition) =>
        string.Create(CultureInfo.InvariantCulture, $"{partition.Topic}/{partition.Partition}");
}
