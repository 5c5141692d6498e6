using System.CommandLine;
using System.Globalization;

namespace LogBroker.Cli;

/// <summary>Parses node ids on the command line.</summary>
internal static class NodeIdArguments
{
    /// <summary>Creates a node id argument.</summary>
    public static Argument<string> Argument(string helpName = "N", string description = "The node id.", string name = "node") =>
        new(name) { HelpName = helpName, Description = description };

    /// <summary>Parses a node id.</summary>
    /// <exception cref="CliException">The text is not a node id.</exception>
    public static int Parse(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int id) && id >= 1
            ? id
            : throw CliException.Usage($"'{text}' is not a node id", "list the nodes with: logbroker cluster nodes");

    /// <summary>Parses <c>4,5,6</c>, keeping the order.</summary>
    /// <exception cref="CliException">An id is invalid or repeated.</exception>
    public static int[] ParseList(string text, string option)
    {
        int[] nodes = [.. text.Split(',', StringSplitOptions.TrimEntries).Select(Parse)];
        return nodes.CountBy(id => id).FirstOrDefault(count => count.Value > 1) is { Value: > 1 } duplicate
            ? throw CliException.Usage($"{option}: node {duplicate.Key} is named twice", "a node has one replica of a partition at most")
            : nodes;
    }
}
