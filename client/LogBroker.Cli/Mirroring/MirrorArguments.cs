using System.CommandLine;
using System.Text.RegularExpressions;
using LogBroker.Client;
using LogBroker.Mirror;
using LogBroker.Mirror.Source;
using LogBroker.Mirror.Source.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The options that the <c>mirror</c> commands share, and their connections to both clusters.</summary>
internal sealed class MirrorArguments
{
    public Argument<string?> Source { get; } = new("source")
    {
        HelpName = "SOURCE-SERVERS",
        Description = "The source's bootstrap.servers; of a LogBroker, its Kafka port. -s names the target.",
        Arity = ArgumentArity.ExactlyOne,
    };

    public Option<string?> Config { get; } =
        Options.Text("--command-config", null, "FILE", "A Java properties file with the source's TLS and SASL settings.");

    public Option<string?> Topics { get; } =
        Options.Text("--topics", null, "REGEX,…", "Only topics whose whole name matches. Default: all but internal ones.");

    public Option<string?> ExcludedTopics { get; } = Options.Text("--exclude-topics", null, "REGEX,…", "Leave out these topics.");

    public Option<string?> Groups { get; } = Options.Text("--groups", null, "REGEX,…", "Only these groups and queues. Default: all.");

    public Option<string?> Registry { get; } =
        Options.Text("--source-registry", null, "URL", "Copy the schemas of this registry. A LogBroker's own need no option.");

    public Option<string?> RegistryAuthority { get; } =
        Options.Text("--source-ca", null, "FILE", "The CA certificate of --source-registry, as PEM.");

    public Option<bool> NoSchemas { get; } = Options.Switch("--no-schemas", null, "Copy no schemas, and let no record wait for its own.");

    public Option<bool> Access { get; } =
        Options.Switch("--access", null, "Also copy ACLs and quotas, and remove copied ACLs that the source has lost.");

    public Option<long?> Replicas { get; } =
        Options.Number("--replication-factor", "-r", "N", "Replicas of new topics. Default: the target's.", 1, short.MaxValue);

    public Option<bool> Convert { get; } =
        Options.Switch("--convert-existing", null, "Turn the target's topics into mirror topics, if the source continues their records.");

    /// <summary>Gives the mirror's failures their exit codes.</summary>
    public static CommandAction WithExitCodes(CommandAction action) => async (context, ct) =>
    {
        try
        {
            return await action(context, ct);
        }
        catch (MirrorException e)
        {
            throw new CliException(e.Exit, e.Message, e.Hint);
        }
        catch (SourceException e)
        {
            ExitCode exit = e.Failure switch
            {
                SourceFailure.Unavailable => ExitCode.Unavailable,
                SourceFailure.Authentication or SourceFailure.Authorization => ExitCode.Auth,
                _ => ExitCode.Usage,
            };
            throw new CliException(exit, MirrorClusters.Describe(e)!);
        }
    };

    /// <summary>Reads the options. Those that the command does not have keep their defaults.</summary>
    public MirrorOptions Read(CommandContext context)
    {
        ParseResult given = context.Arguments;
        Regex? topics = Pattern(given, Topics);
        Regex? excluded = Pattern(given, ExcludedTopics);
        Regex? groups = Pattern(given, Groups);
        return new MirrorOptions
        {
            IncludesTopic = name => topics?.IsMatch(name) != false && excluded?.IsMatch(name) != true,
            IncludesGroup = name => groups?.IsMatch(name) != false,
            CopiesSchemas = !given.GetValue(NoSchemas),
            CopiesAccess = given.GetValue(Access),
            ReplicationFactor = (int)(given.GetValue(Replicas) ?? 0),
            ConvertsExisting = given.GetValue(Convert),
            Notify = message => Show(context, OutputText.EscapeControlChars(message)),
        };
    }

    /// <summary>Connects to both clusters for the duration of <paramref name="work"/>.</summary>
    public async Task<T> ConnectAsync<T>(
        CommandContext context, MirrorOptions options, Func<MirrorClusters, Task<T>> work, CancellationToken ct)
    {
        string servers = context.Arguments.GetValue(Source)
            ?? throw CliException.Usage("name the source's servers, or add --force if the source is lost");
        using RegistryApiReader? registry = OpenRegistry(context);
        if (registry is not null)
        {
            await registry.ReadAsync(_ => false, ct); // a wrong address fails here, before a topic is created
        }

        await using ISourceCluster source = KafkaSource.Open(servers, context.Arguments.GetValue(Config));
        await using LogBrokerClient target = CreateTarget(context);
        MirrorOptions withRegistry = options with { Registry = registry is null ? null : new RestRegistry(registry) };
        return await work(new MirrorClusters(source, target, withRegistry));
    }

    /// <summary>Allows more time than other commands, because a topic may have thousands of partitions.</summary>
    public static LogBrokerClient CreateTarget(CommandContext context) => context.CreateClient(context.Timeout ?? TimeSpan.FromSeconds(30));

    private RegistryApiReader? OpenRegistry(CommandContext context)
    {
        ParseResult given = context.Arguments;
        if (given.GetValue(Registry) is not { } url)
        {
            Options.RejectIfGiven(given, [RegistryAuthority], "needs --source-registry");
            return null;
        }

        Options.RejectIfGiven(given, [NoSchemas], "excludes --source-registry");
        return new RegistryApiReader(context, url, given.GetValue(RegistryAuthority));
    }

    private static void Show(CommandContext context, string message)
    {
        if (context.IsQuiet && message.StartsWith("error: ", StringComparison.Ordinal))
        {
            context.Host.Stderr.WriteLine(message);
        }

        context.Info(message);
    }

    private static Regex? Pattern(ParseResult given, Option<string?> option)
    {
        if (given.GetValue(option) is not { } text)
        {
            return null;
        }

        try
        {
            // A comma separates alternatives, as in MirrorMaker, except in {1,3} and [,].
            var alternatives = new Regex(Regex.Replace(text.Trim(), @"\s*,\s*(?![^{\[]*[}\]])", "|"));
            return new Regex($@"\A(?:{alternatives})\z", RegexOptions.None, TimeSpan.FromSeconds(5));
        }
        catch (RegexParseException)
        {
            throw CliException.Usage(
                $"{option.Name}: {ShownValue.Of(text)} is not a regular expression", "'.*' matches any text, as in 'orders.*,payments'");
        }
    }
}
