using System.CommandLine;

namespace LogBroker.Features.Tests.Released;

/// <summary>Lists a program's commands, options, aliases and arguments, and how many values each option and argument takes.</summary>
internal static class CommandLines
{
    /// <summary>Lists each option once, at the command that declares it.</summary>
    public static IEnumerable<string> Of(string program, Command root) =>
        AllCommands(program, root).SelectMany(c => OfSymbols(c.Path, c.Command));

    /// <summary>Lists the global options at each subcommand, so that making a released option global does not count as a removal.</summary>
    public static IEnumerable<string> InheritedOptions(string program, Command root) =>
        AllCommands(program, root).SelectMany(c => Inherited(c.Command).SelectMany(o => OfArity($"{c.Path} {o.Name}", o.Arity)));

    private static IEnumerable<(string Path, Command Command)> AllCommands(string path, Command command) =>
    [
        (path, command),
        .. command.Subcommands.SelectMany(c => new[] { c.Name }.Concat(c.Aliases).SelectMany(name => AllCommands($"{path} {name}", c))),
    ];

    private static IEnumerable<string> OfSymbols(string path, Command command) =>
    [
        path,
        .. command.Options.SelectMany(o => new[] { o.Name }.Concat(o.Aliases).SelectMany(name => OfOption($"{path} {name}", o))),
        .. command.Arguments.SelectMany((a, index) => OfArity($"{path} argument {index + 1}", a.Arity)),
    ];

    private static IEnumerable<Option> Inherited(Command command) =>
        command.Parents.OfType<Command>().SelectMany(parent => parent.Options.Where(o => o.Recursive).Concat(Inherited(parent)));

    private static IEnumerable<string> OfOption(string entry, Option option) =>
    [
        .. OfArity(entry, option.Arity),
        .. option.Recursive ? [$"{entry}: in every command below"] : (string[])[],
    ];

    private static IEnumerable<string> OfArity(string entry, ArgumentArity arity) =>
    [
        entry,
        .. arity.MaximumNumberOfValues > 0 ? [$"{entry}: takes a value"] : (string[])[],
        .. arity.MaximumNumberOfValues > 1 ? [$"{entry}: takes many"] : (string[])[],
        .. arity.MinimumNumberOfValues == 0 ? [$"{entry}: stands without a value"] : (string[])[],
    ];
}
