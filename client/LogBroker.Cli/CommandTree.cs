using System.CommandLine;
using System.CommandLine.Help;

namespace LogBroker.Cli;

/// <summary>All commands.</summary>
internal sealed class CommandTree
{
    /// <summary>The examples at the top of the program's help.</summary>
    public static readonly (string Line, string Explanation)[] Examples =
    [
        ("topic create orders -p 6", "a topic with six partitions"),
        ("produce orders < orders.txt", "one record per line"),
        ("consume orders --follow", "existing records, then new ones"),
        ("COMMAND --help", "examples and options of each command"),
    ];

    public CommandTree()
    {
        Root = new RootCommand("logbroker, the command line of the LogBroker log broker.");
        Root.Directives.Clear();
        Root.Options.Remove(Root.Options.OfType<VersionOption>().Single());
        Help = Root.Options.OfType<HelpOption>().Single();
        foreach (Option option in Globals.All)
        {
            option.Recursive = true;
            Root.Options.Add(option);
        }

        Root.Subcommands.Add(TopicCommands.Create());
        Root.Subcommands.Add(ProduceCommand.Create());
        Root.Subcommands.Add(ConsumeCommand.Create());
        Root.Subcommands.Add(SearchCommand.Create());
        Root.Subcommands.Add(GroupCommands.Create());
        Root.Subcommands.Add(QueueCommands.Create());
        Root.Subcommands.Add(TransactionCommands.Create());
        Root.Subcommands.Add(DeadLetterCommands.Create());
        Root.Subcommands.Add(TableCommands.Create());
        Root.Subcommands.Add(SchemaCommands.Create());
        Root.Subcommands.Add(ClusterCommands.Create());
        Root.Subcommands.Add(ArchiveCommands.Create());
        Root.Subcommands.Add(MirrorCommands.Create());
        Root.Subcommands.Add(TopCommand.Create());
        Root.Subcommands.Add(PerfCommand.Create());
        Root.Subcommands.Add(CertsCommands.Create());
        Root.Subcommands.Add(ProfileCommands.Create());
        Root.Subcommands.Add(UserCommands.WhoAmI());
        Root.Subcommands.Add(UserCommands.Create());
        Root.Subcommands.Add(AclCommands.Create());
        Root.Subcommands.Add(QuotaCommands.Create());
        Root.Subcommands.Add(LimitCommands.Create());
        Root.Subcommands.Add(DevCommands.Create());
        Root.Subcommands.Add(ConfigCommands.Create());
        Root.Subcommands.Add(StorageCommands.Create());
        Root.Subcommands.Add(CompletionCommand.Create());
        Root.Subcommands.Add(ManCommand.Create());
        Root.Subcommands.Add(VersionCommand.Create());
    }

    /// <summary>The root command, <c>logbroker</c>.</summary>
    public RootCommand Root { get; }

    /// <summary><c>--help</c>.</summary>
    public HelpOption Help { get; }

    /// <summary>The options of every command.</summary>
    public GlobalOptions Globals { get; } = new();
}
