using System.CommandLine;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The arguments and options that the <c>schema</c> commands share.</summary>
internal static class SchemaArguments
{
    /// <summary>The value that removes a setting, so that it is inherited again.</summary>
    public const string Default = "default";

    public static Argument<string> Subject() =>
        new("subject") { HelpName = "SUBJECT", Description = "The subject; for the values of a topic usually TOPIC-value." };

    public static Argument<string?> Optional(string helpName, string description) =>
        new(helpName.ToLowerInvariant()) { HelpName = helpName, Description = description, Arity = ArgumentArity.ZeroOrOne };

    public static Option<long?> Version(string description) => Options.Number("--version", null, "N", description, 1, int.MaxValue);

    public static Option<bool> Deleted() => Options.Switch("--deleted", null, "Include soft-deleted versions.");

    public static Option<string?> Level(string description) => Named("--compatibility", "LEVEL", description, RegistryNames.Levels);

    public static Option<string?> Mode(string description) => Named("--mode", "MODE", description, RegistryNames.Modes);

    /// <summary>Returns null for no text, and for <see cref="Default"/>.</summary>
    public static SchemaCompatibility? LevelOf(string? text) => text is null or Default ? null
        : RegistryNames.FindLevel(text.Replace('-', '_')) ?? throw Unknown("--compatibility", text, RegistryNames.Levels);

    /// <summary>Returns null for no text, and for <see cref="Default"/>.</summary>
    public static SchemaMode? ModeOf(string? text) =>
        text is null or Default ? null : RegistryNames.FindMode(text) ?? throw Unknown("--mode", text, RegistryNames.Modes);

    public static CliException Unknown(string option, string text, IEnumerable<string> names) =>
        CliException.Usage($"{option}: {ShownValue.Of(text)} is not one of {Listed(names)}");

    /// <summary>An option with one of Confluent's names. Unlike <see cref="Options.Choice"/> it takes them in any case.</summary>
    public static Option<string?> Named(string name, string helpName, string description, IReadOnlyList<string> names)
    {
        Option<string?> option = Options.Text(name, null, helpName, $"One of {Listed(names)}. {description}");
        option.CompletionSources.Add([.. names.Select(n => n.ToLowerInvariant())]);
        return option;
    }

    private static string Listed(IEnumerable<string> names) => string.Join(", ", names).ToLowerInvariant();
}
