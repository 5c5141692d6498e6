using System.CommandLine;

namespace LogBroker.Features.Tests.Released;

/// <summary>What can be typed: commands, options under each of their names, arguments. What each allows is an entry of its own.</summary>
internal static class CommandLines
{
    public static IEnumerable<string> Of(string program, Command root) =>
    [
        .. OfSymbols(program, root),
        .. root.Subcommands.SelectMany(c => new[] { c.Name }.Concat(c.Aliases).SelectMany(name => Of($"{program} {name}", c))),
    ];

    private static IEnumerable<string> OfSymbols(string path, Command command) =>
    [
        path,
        .. command.Options.SelectMany(o => new[] { o.Name }.Concat(o.Aliases).SelectMany(name => OfOption($"{path} {name}", o))),
        .. Inherited(command).SelectMany(o => OfArity($"{path} {o.Name}", o.Arity)),
        .. command.Arguments.SelectMany((a, index) => OfArity($"{path} argument {index + 1}", a.Arity)),
    ];

    /// <summary>An option that moves from one command to all of them can still be typed there.</summary>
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
