using System.CommandLine;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>What the commands of <c>certs</c> have in common: their directory, and the life of what they issue.</summary>
internal sealed class CertificateOptions
{
    private const int DaysDefault = 730;

    public Option<string?> Out { get; } = Options.Text("--out", "--dir", "DIR", "The directory of the certificates; default certs.");

    public Option<long?> Days { get; } =
        Options.Number("--days", null, "N", $"How long they are valid; default {DaysDefault}.", 1, CertificateAuthority.LifeDays);

    /// <summary>The action of a command that works in the directory.</summary>
    public CommandAction InDirectory(Action<CommandContext, CertificateDirectory> work) => (context, _) =>
    {
        string root = context.Arguments.GetValue(Out) ?? "certs";
        if (root.Length == 0 || File.Exists(root))
        {
            throw CliException.Usage($"--out: {ShownValue.Of(root)} is no directory; name one, which need not exist");
        }

        try
        {
            work(context, new CertificateDirectory(root));
            return Task.FromResult(ExitCode.Ok);
        }
        catch (InvalidDataException e)
        {
            throw CliException.Usage(e.Message, "nothing was changed; put the right file there, or name another directory with --out");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.Unexpected, $"cannot use {root}: {e.Message}", "--out names another directory");
        }
    };

    /// <summary>Issues certificates from now on.</summary>
    public void Issue(CommandContext context, CertificateDirectory directory, IEnumerable<CertificateHolder> holders) =>
        directory.Issue(holders, context.Host.Time.GetUtcNow(), (int)(context.Arguments.GetValue(Days) ?? DaysDefault));
}
