using System.CommandLine;
using System.Globalization;

namespace LogBroker.Cli;

/// <summary>Nodes on the command line.</summary>
internal static class NodeNumbers
{
    /// <summary>An argument that is a node.</summary>
    public static Argument<string> Argument(string helpName = "N", string description = "The number of the node.", string name = "node") =>
        new(name) { HelpName = helpName, Description = description };

    /// <summary>Reads one.</summary>
    /// <exception cref="CliException">It is none.</exception>
    public static int Parse(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int id) && id >= 1
            ? id
            : throw CliException.Usage($"'{text}' is no number of a node", "they are in: logbroker cluster nodes");

    /// <summary>Reads <c>4,5,6</c>, in its order.</summary>
    /// <exception cref="CliException">One is none, or is there twice.</exception>
    public static int[] ParseList(string text, string option)
    {
        int[] nodes = [.. text.Split(',', StringSplitOptions.TrimEntries).Select(Parse)];
        return nodes.CountBy(id => id).FirstOrDefault(same => same.Value > 1) is { Value: > 1 } twice
            ? throw CliException.Usage($"{option}: node {twice.Key} is named twice", "a node has one replica of a partition at most")
            : nodes;
    }
}
