using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The <c>certs</c> command group, with <c>renew</c> and <c>list</c>. These commands contact no broker.</summary>
internal static class CertsCommands
{
    public static CliCommand Create() => new("certs", "Create and renew the certificates of a cluster and its clients.")
    {
        CertsCreateCommand.Create(),
        Renew(),
        CertsReplaceCommand.Create(),
        List(),
    };

    /// <summary>Writes the directory's certificates to stdout.</summary>
    public static void Show(CommandContext context, CertificateDirectory directory)
    {
        DateTimeOffset now = context.Host.Time.GetUtcNow();
        OutputRecord[] records =
        [
            .. PemFiles.ReadCertificates(directory.AuthorityFile).Select(c => RecordOf(c, directory.AuthorityFile, now)),
            .. (File.Exists(directory.PathOf("", PemFiles.CertificateName)) ? [""] : directory.Names())
                .Select(name => RecordOf(directory.CertificateOf(name), directory.PathOf(name), now)),
        ];
        context.Output.List("certificates", records);
    }

    private static CliCommand Renew()
    {
        var options = new CertificateOptions();
        var names = new Argument<string[]>("name")
        {
            HelpName = "NAME",
            Description = "Such as node-1 or admin; default all.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        return new CliCommand("renew", "Reissue certificates with new keys, keeping their names and CA.")
        {
            Arguments = { names },
            Options = { options.Out, options.Days },
            Examples = [("certs renew", "all of them"), ("certs renew node-2 admin --days 90", "only these two")],
            Details = "The old certificates stay valid until they expire.",
            Run = options.InDirectory((context, directory) =>
            {
                string[] known = directory.Names();
                string[] chosen = context.Arguments.GetValue(names) is { Length: > 0 } some ? [.. some.Distinct()] : known;
                string? unknown = chosen.Except(known).FirstOrDefault();
                if (unknown is not null || known.Length == 0)
                {
                    throw new CliException(
                        ExitCode.NotFound,
                        $"{directory.Root} has no certificate{(unknown is null ? "s" : " of " + ShownValue.Of(unknown))}",
                        known.Length == 0 ? "name the directory of certs create with --out" : "available: " + string.Join(", ", known));
                }

                options.Issue(context, directory, [.. chosen.Select(directory.HolderOf)]);
                context.Info($"renewed {string.Join(", ", chosen.Select(name => directory.PathOf(name)))}");
                context.Info("Copy the files over the old ones. Nodes and clients reload them without a restart.");
                if (context.HasOutputFormat)
                {
                    Show(context, directory);
                }
            }),
        };
    }

    private static CliCommand List()
    {
        var options = new CertificateOptions();
        return new CliCommand("list", "Show the names of certificates, and when they expire.")
        {
            Options = { options.Out },
            Examples = [("certs list", "all in ./certs"), ("certs list --dir certs/node-1", "those of one node")],
            Run = options.InDirectory(Show),
        };
    }

    private static OutputRecord RecordOf(X509Certificate2 certificate, string path, DateTimeOffset now)
    {
        int days = (int)Math.Floor((certificate.NotAfter - now).TotalDays);
        return new OutputRecord
        {
            { "name", certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false) },
            { "expires", certificate.NotAfter.ToUniversalTime().ToString("s", CultureInfo.InvariantCulture) + "Z" },
            { "daysLeft", days, days < 0 ? "EXPIRED" : null },
            { "hosts", CertificateChecks.HostsOf(certificate).ToArray() },
            { "path", path },
        };
    }
}
