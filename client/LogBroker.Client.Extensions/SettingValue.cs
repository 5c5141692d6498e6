using System.Globalization;
using System.Numerics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace LogBroker.Client.Extensions;

/// <summary>Converts configuration entries to typed values. An invalid entry throws an error that names it.</summary>
internal static class SettingValue
{
    /// <summary>Returns the entries of a section. Throws if there is a plain value instead of a section.</summary>
    public static IEnumerable<IConfigurationSection> Entries(IConfiguration section) =>
        section is IConfigurationSection { Value.Length: > 0 } value
            ? throw Invalid(value, $"is \"{value.Value}\", not a section with settings")
            : section.GetChildren();

    public static string Text(IConfigurationSection entry) =>
        entry.GetChildren().Any() ? throw Invalid(entry, "is a section, not a value") : entry.Value ?? string.Empty;

    /// <summary>Reads a list that is written as an array or as comma-separated text.</summary>
    public static string[] List(IConfigurationSection entry) => entry.Value is { } text
        ? text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        : [.. entry.GetChildren().Select(Text)];

    /// <summary>True when the entry is null or empty.</summary>
    public static bool IsNone(IConfigurationSection entry) => Text(entry).Length == 0;

    public static TimeSpan Time(IConfigurationSection entry) =>
        TimeSpan.TryParse(Text(entry), CultureInfo.InvariantCulture, out TimeSpan time)
            ? time
            : throw Invalid(entry, $"is \"{entry.Value}\", which is not a duration; write hours, minutes and seconds, such as 00:00:10");

    public static T Number<T>(IConfigurationSection entry)
        where T : IBinaryInteger<T>, IMinMaxValue<T> =>
        T.TryParse(Text(entry), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out T? number)
            ? number
            : throw Invalid(entry, $"is \"{entry.Value}\", which is not a whole number up to {T.MaxValue}");

    public static bool Bool(IConfigurationSection entry) =>
        bool.TryParse(Text(entry), out bool parsed) ? parsed : throw Invalid(entry, $"is \"{entry.Value}\"; write true or false");

    public static T Choice<T>(IConfigurationSection entry)
        where T : struct, Enum =>
        Enum.GetNames<T>().Contains(Text(entry), StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<T>(Text(entry), ignoreCase: true)
            : throw Invalid(entry, $"is \"{entry.Value}\"; it must be one of {string.Join(", ", Enum.GetNames<T>())}");

    public static IPartitioner Partitioner(IConfigurationSection entry) => StockPartitioners.Find(Text(entry))
        ?? throw Invalid(entry, $"is \"{entry.Value}\"; it must be one of {string.Join(", ", StockPartitioners.Names)}");

    public static OptionsValidationException Invalid(IConfigurationSection entry, string why) =>
        new(Options.DefaultName, typeof(LogBrokerSettings), [$"{entry.Path} {why}"]);
}
