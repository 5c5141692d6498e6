using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client.Extensions;

/// <summary>The path of a configuration section from which a client's settings are read.</summary>
internal sealed record BoundSection(string Path)
{
    public bool Contains(IConfigurationSection entry) => entry.Path.StartsWith(Path + ":", StringComparison.OrdinalIgnoreCase);
}

/// <summary>
/// Warns at a host's start of each SDK option in a section that no client reads. It searches the sections whose names begin with
/// <c>LogBroker</c>, and <c>Handlers</c>, <c>Consumers</c> and <c>Producers</c>. It logs no values, because they may be secrets.
/// </summary>
internal sealed class UnboundSettings(IServiceProvider provider) : IHostedService
{
    private static readonly string[] SectionsOfOptions =
        [nameof(LogBrokerSettings.Handlers), nameof(LogBrokerSettings.Consumers), nameof(LogBrokerSettings.Producers)];

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (provider.GetService<IConfiguration>() is not { } configuration || provider.GetService<ILoggerFactory>() is not { } logs)
        {
            return Task.CompletedTask;
        }

        BoundSection[] bound = [.. provider.GetServices<BoundSection>().Distinct()];
        string sections = bound.Length == 0 ? "no section" : string.Join(" and ", bound.Select(static section => section.Path));
        foreach (IConfigurationSection option in configuration.GetChildren().Where(IsSearched).SelectMany(OptionsIn))
        {
            if (!Array.Exists(bound, section => section.Contains(option)))
            {
                logs.CreateLogger("LogBroker.Client").LogWarning(
                    106, "the setting {Key} is ignored, because the application's LogBroker clients read their settings from {Sections}",
                    option.Path, sections);
            }
        }

        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static bool IsSearched(IConfigurationSection section) => section.Key.StartsWith("LogBroker", StringComparison.OrdinalIgnoreCase)
        || SectionsOfOptions.Contains(section.Key, StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<IConfigurationSection> OptionsIn(IConfigurationSection section) =>
        section.GetChildren().SelectMany(static entry => SettingsBinding.IsOption(entry.Key) ? [entry] : OptionsIn(entry));
}
