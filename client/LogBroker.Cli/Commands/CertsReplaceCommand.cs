using System.CommandLine;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>certs replace-ca</c>: runs one step of <see cref="AuthorityReplacement"/>, and names the next.</summary>
internal static class CertsReplaceCommand
{
    public static CliCommand Create()
    {
        var options = new CertificateOptions();
        var step = new Argument<string>("step") { HelpName = "STEP", Description = "prepare, issue or finish, in this order." };
        return new CliCommand("replace-ca", "Replace the certificate authority without downtime, in three steps.")
        {
            Arguments = { step },
            Options = { options.Out, options.Days },
            Examples =
            [
                ("certs replace-ca prepare", "creates a new CA, and trusts both"),
                ("certs replace-ca issue", "issues all certificates from the new CA"),
                ("certs replace-ca finish", "stops trusting the old CA"),
            ],
            Details = "After each step, copy the files to all nodes and clients. An interrupted step can be repeated.",
            Run = options.InDirectory((context, directory) =>
            {
                var replacement = new AuthorityReplacement(directory);
                string then = $"Then run: logbroker certs replace-ca --out {ShellCommandLine.Quoted(directory.Root)}";
                switch (context.Arguments.GetRequiredValue(step))
                {
                    case "prepare":
                        replacement.Prepare(context.Host.Time.GetUtcNow());
                        context.Info("ca.crt has the old and the new CA. Copy it to all nodes and clients, also those with a password.");
                        context.Info($"{then} issue");
                        break;
                    case "issue":
                        options.Issue(context, directory, replacement.Activate());
                        context.Info("All certificates are from the new CA. Copy each directory to its node or client.");
                        context.Info($"{then} finish");
                        break;
                    case "finish":
                        replacement.Finish();
                        context.Info("ca.crt no longer has the old CA. Copy it to all nodes and clients.");
                        break;
                    case var other:
                        throw CliException.Usage($"STEP: {ShownValue.Of(other)} is none of prepare, issue, finish");
                }

                if (context.HasOutputFormat)
                {
                    CertsCommands.Show(context, directory);
                }
            }),
        };
    }
}
