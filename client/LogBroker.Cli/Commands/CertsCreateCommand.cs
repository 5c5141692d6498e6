using System.CommandLine;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>certs create</c>: creates missing certificates and explains where to copy each.</summary>
internal static class CertsCreateCommand
{
    public static CliCommand Create()
    {
        var options = new CertificateOptions();
        Option<string?> nodes = Options.Text("--nodes", "-n", "ID@HOST,…", "As the broker's --cluster; plain hosts are numbered from 1.");
        Option<string[]> aliases = Options.Repeatable("--alias", null, "ID@HOST,…", "Additional names or addresses of these nodes.");
        Option<string[]> clients =
            Options.Repeatable("--clients", null, "NAME,…", "Users who get a client certificate, in addition to admin.");
        return new CliCommand("create", "Create a CA, and certificates for nodes, the administrator and clients.")
        {
            Options = { nodes, aliases, clients, options.Out, options.Days },
            Examples =
            [
                ("certs create --nodes host1,host2,host3", "a cluster of three"),
                ("certs create --nodes 10.0.0.1 --alias 1@broker.test", "one node with two names"),
                ("certs create --clients shop,billing", "add clients later, with the same CA"),
            ],
            Details = "Running it again keeps the CA and adds only what is missing.",
            Run = options.InDirectory((context, directory) =>
            {
                ParseResult given = context.Arguments;
                NodeEntry[] cluster = given.GetValue(nodes) is { } list ? NodeEntry.Parse(list, nodes.Name, requiresIds: false) : [];
                NodeEntry[] aliasEntries = [.. given.GetRequiredValue(aliases).SelectMany(a => NodeEntry.Parse(a, aliases.Name, true))];
                string[] users = [.. given.GetRequiredValue(clients).SelectMany(c => c.Split(',', StringSplitOptions.TrimEntries))];
                if (cluster.Length == 0 && (directory.IsNew || users.Length == 0))
                {
                    throw CliException.Usage("--nodes is missing; add --nodes HOST,…, or --clients and the --out of an existing CA");
                }

                CertificateHolder[] wanted = HoldersOf(cluster, aliasEntries, users);
                CertificateHolder[] missing = [.. wanted.Select(directory.SubjectToIssue).OfType<CertificateHolder>()];
                bool isNew = directory.IsNew;
                options.Issue(context, directory, missing);
                string verb = isNew ? "made" : "kept";
                context.Info($"{verb} {directory.AuthorityKeyFile}: issues certificates; keep it safe, and never copy it to a node");
                context.Info($"{verb} {directory.AuthorityFile}: not secret; for clients with a password or token");
                foreach (var holder in wanted)
                {
                    PrintDestination(context, directory, holder, missing.Any(m => m.Name == holder.Name));
                }

                PrintStartCommands(context, directory, cluster);
                if (context.HasOutputFormat)
                {
                    CertsCommands.Show(context, directory);
                }
            }),
        };
    }

    private static CertificateHolder[] HoldersOf(NodeEntry[] cluster, NodeEntry[] aliases, string[] users)
    {
        if (cluster.FirstOrDefault(n => cluster.Count(o => o.Id == n.Id || (o.Host, o.Port) == (n.Host, n.Port)) > 1) is { } duplicate)
        {
            throw CliException.Usage($"--nodes: another entry has the id or the address of {duplicate}; give each node its own");
        }

        if (aliases.FirstOrDefault(a => !cluster.Any(n => n.Id == a.Id)) is { } stray)
        {
            throw CliException.Usage($"--alias {stray}: node {stray.Id} is not in --nodes; add it there");
        }

        return
        [
            .. cluster.Concat(aliases).GroupBy(n => n.Id, n => n.Host, CertificateHolder.OfNode),
            .. (cluster.Length > 0 ? users.Prepend(CertificateHolder.Admin) : users).Distinct().Select(CertificateHolder.OfClient),
        ];
    }

    private static void PrintDestination(CommandContext context, CertificateDirectory directory, CertificateHolder holder, bool isCreated)
    {
        string? problem = CertificateChecks.TimeProblemOf(directory.CertificateOf(holder.Name), context.Host.Time.GetUtcNow());
        string where = problem is not null ? $"it {problem}; run: logbroker certs renew {holder.Name}"
            : holder.Node is null ? $"authenticates its holder as the user {holder.Name}"
            : $"copy it to {holder.Hosts[0]}";
        context.Info($"{(isCreated ? "made" : "kept")} {directory.PathOf(holder.Name)}: {where}");
    }

    private static void PrintStartCommands(CommandContext context, CertificateDirectory directory, NodeEntry[] cluster)
    {
        // With only some nodes of a larger cluster, the full --cluster list is unknown.
        if (cluster.Length == 0 || directory.Names().Count(name => name.StartsWith("node-", StringComparison.Ordinal)) > cluster.Length)
        {
            return;
        }

        context.Info(cluster.Length == 1 ? "\nStart the node:" : "\nStart each node on its machine:");
        string list = ShellCommandLine.Quoted(string.Join(',', cluster.AsEnumerable()));
        foreach (NodeEntry node in cluster)
        {
            string nodeFlags = cluster.Length > 1 ? $" --node-id {node.Id} --cluster {list}" : node.Id != 1 ? $" --node-id {node.Id}" : "";
            string files = ShellCommandLine.Quoted(directory.PathOf(CertificateHolder.OfNode(node.Id, []).Name));
            context.Info($"  logbrokerd{nodeFlags} --host {node.Host} --tls-dir {files} --super-user {CertificateHolder.Admin}");
        }

        string[] hosts = [.. cluster.Select(node => node.UriHost).Distinct()];
        if (hosts.Length < cluster.Length)
        {
            context.Info("Nodes on one host also need client ports and data directories of their own.");
        }

        string admin = ShellCommandLine.Quoted(directory.PathOf(CertificateHolder.Admin));
        context.Info("Then, as the administrator:");
        context.Info($"  logbroker profile set admin -s {ShellCommandLine.Quoted(string.Join(',', hosts))} --tls-dir {admin}");
    }
}
