using System.CommandLine;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Options shared by the <c>certs</c> commands: the directory and the validity period.</summary>
internal sealed class CertificateOptions
{
    private const int DaysDefault = 730;

    public Option<string?> Out { get; } = Options.Text("--out", "--dir", "DIR", "The directory of the certificates; default certs.");

    public Option<long?> Days { get; } =
        Options.Number("--days", null, "N", $"Validity period in days; default {DaysDefault}.", 1, CertificateAuthority.ValidityDays);

    /// <summary>Creates a command action that runs <paramref name="work"/> on the <c>--out</c> directory and reports file errors.</summary>
    public CommandAction InDirectory(Action<CommandContext, CertificateDirectory> work) => (context, _) =>
    {
        string root = context.Arguments.GetValue(Out) ?? "certs";
        if (root.Length == 0 || File.Exists(root))
        {
            throw CliException.Usage($"--out: {ShownValue.Of(root)} is not a directory; give a new or an existing one");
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
            throw new CliException(ExitCode.Unexpected, $"cannot use {root}: {e.Message}", "choose another directory with --out");
        }
    };

    /// <summary>Issues certificates that are valid from the current time.</summary>
    public void Issue(CommandContext context, CertificateDirectory directory, IEnumerable<CertificateHolder> holders) =>
        directory.Issue(holders, context.Host.Time.GetUtcNow(), (int)(context.Arguments.GetValue(Days) ?? DaysDefault));
}
