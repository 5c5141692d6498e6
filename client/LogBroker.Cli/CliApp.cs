using System.CommandLine;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Runs one command line. Every failure ends as a line on stderr and an <see cref="ExitCode"/>.</summary>
internal static class CliApp
{
    /// <summary>Response files (<c>@file</c>) are disabled, because a log position such as <c>@-1h</c> begins with @.</summary>
    public static readonly ParserConfiguration Parsing = new() { ResponseFileTokenReplacer = null, EnablePosixBundling = true };

    /// <summary>Runs a command line.</summary>
    public static async Task<ExitCode> RunAsync(string[] args, CliHost host, CancellationToken ct)
    {
        try
        {
            ExitCode exit = args is [CompletionCommand.HiddenCommand, var shell, .. var words]
                ? await CompletionCommand.CompleteAsync(host, shell, words, ct)
                : await RunParsedAsync(args, host, ct);
            host.Stdout.Flush();
            return exit;
        }
        catch (BrokenPipeException)
        {
            return ExitCode.Ok;
        }
        catch (OutputFailedException e)
        {
            host.Stderr.WriteLine("logbroker: " + e.Message);
            return ExitCode.Unexpected;
        }
    }

    private static async Task<ExitCode> RunParsedAsync(string[] args, CliHost host, CancellationToken ct)
    {
        var tree = new CommandTree();
        ParseResult parsed = tree.Root.Parse(args.Length == 1 && args[0] == "help" ? ["--help"] : args, Parsing);
        Command command = parsed.CommandResult.Command;
        if (parsed.GetResult(tree.Help) is { Implicit: false })
        {
            using var help = new StreamWriter(host.Stdout, leaveOpen: true);
            HelpWriter.Write(help, command, tree.Globals);
            return ExitCode.Ok;
        }

        if (parsed.UnmatchedTokens.Count == 0 && command is not CliCommand { Run: not null })
        {
            HelpWriter.Write(host.Stderr, command, tree.Globals);
            return ExitCode.Usage;
        }

        if (parsed.Errors.Count > 0 || UsageErrors.UnknownOption(parsed) is not null)
        {
            return UsageErrors.Write(host.Stderr, parsed, tree);
        }

        CommandAction run = ((CliCommand)command).Run!;

        CommandContext? context = null;
        try
        {
            context = new CommandContext(host, parsed, tree.Globals);
            ExitCode exit = await run(context, ct);
            return exit == ExitCode.Ok && context.HasMissedRecords ? ExitCode.Partial : exit;
        }
        catch (CliException e)
        {
            if (e.Exit == ExitCode.Usage)
            {
                return Fail(host, context, e, e.Message, e.Hint ?? $"see: {HelpWriter.Path(command, null)} --help", e.Exit);
            }

            return Fail(host, context, e, e.Message, e.Hint, e.Exit);
        }
        catch (LogBrokerException e)
        {
            if (await KafkaPortProbe.IsKafkaPortAsync(e, host.NodeTimeout, ct))
            {
                string message = $"{e.Endpoint} is a Kafka port, for bootstrap.servers; this program speaks gRPC";
                return Fail(host, context, e, message, ErrorText.GrpcPortHint, ExitCode.Unavailable);
            }

            return Fail(host, context, e, ErrorText.Of(e, context!), ErrorText.HintOf(e, context!), ErrorText.ExitOf(e));
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            context?.Progress?.Clear();
            return ExitCode.Interrupted;
        }
        catch (Exception e) when (e is not (BrokenPipeException or OutputFailedException))
        {
            return Fail(host, context, e, e.Message, "add -v for details", ExitCode.Unexpected);
        }
    }

    private static ExitCode Fail(CliHost host, CommandContext? context, Exception e, string message, string? hint, ExitCode exit)
    {
        context?.Progress?.Clear();
        host.Stderr.WriteLine("logbroker: " + message);
        if (hint is not null && context?.IsQuiet != true)
        {
            host.Stderr.WriteLine("hint: " + hint);
        }

        if (context?.IsVerbose == true)
        {
            host.Stderr.WriteLine(e.ToString());
        }

        return exit;
    }
}
