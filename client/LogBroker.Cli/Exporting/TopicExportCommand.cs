using System.CommandLine;
using LogBroker.Client;
using LogBroker.Export;
using LogBroker.Export.Running;
using LogBroker.Export.Stores;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary><c>topic export</c>: its options; <see cref="ExportRun"/> does the work.</summary>
internal sealed class TopicExportCommand
{
    private const long FileBytesMin = 1024;
    private const long FileBytesMax = 512 * 1024 * 1024;

    private const string Help =
        """
        Writes the committed records, each once, and goes on where the files end: run it again, also after a crash, or twice at a time.
        The fields of Avro, Protobuf and JSON Schema become columns. Read the files with union_by_name.
        Exits with 8 if a record could not be decoded, or after a gap with --allow-gaps.
        A bucket's credentials come from the AWS SDK's usual sources.
        """;

    private readonly Argument<string> _topic = Options.Topic();
    private readonly Argument<string> _url = new("url") { HelpName = "URL", Description = "A directory, or s3://BUCKET/PREFIX." };
    private readonly Option<bool> _follow = Options.Switch("--follow", "-F", "Export new records too, until Ctrl-C.");
    private readonly Option<string?> _fileSize =
        Options.Text("--file-size", null, "SIZE", "Close a file when its records have this size before compression. Default 32MiB.");

    private readonly Option<string?> _fileAge =
        Options.Text("--file-age", null, "DURATION", "With --follow: also close a file this long after its first record. Default 10m.");

    private readonly Option<bool> _allowGaps = Options.Switch("--allow-gaps", null, "Go on after records that were deleted unexported.");
    private readonly Option<string?> _group = Options.Text("--group", "-g", "GROUP", "Commit the ends of the files, to show the lag.");
    private readonly Option<string?> _raw = Options.Choice(
        "--raw", null, "PART", "Keep the key, the value or both as bytes, for binary data without a schema.", "key", "value", "both");

    private readonly Option<string?> _endpoint = Options.Text("--endpoint", null, "URL", "The address of an S3 server other than AWS.");
    private readonly Option<string?> _region = Options.Text("--region", null, "REGION", "The bucket's region.");

    /// <summary>The command.</summary>
    public static CliCommand Create()
    {
        var it = new TopicExportCommand();
        return new CliCommand("export", "Write records as Parquet files, into a directory or an S3 bucket.")
        {
            Arguments = { it._topic, it._url },
            Options = { it._follow, it._fileSize, it._fileAge, it._allowGaps, it._group, it._raw, it._endpoint, it._region },
            Examples =
            [
                ("topic export orders lake/orders", "all records that are in no file yet"),
                ("topic export orders s3://lake/orders --follow --group lake", "continuously, with its lag in a group"),
            ],
            Details = Help,
            Run = it.RunAsync,
        };
    }

    private static IExportStore Open(StoreAddress address, TimeProvider time) => address is DirectoryAddress directory
        ? new DirectoryStore(directory.FullPath, time)
        : new BucketStore(((BucketAddress)address).ToSettings());

    private async Task<ExitCode> RunAsync(CommandContext context, CancellationToken ct)
    {
        ParseResult given = context.Arguments;
        ExportOptions options = ReadOptions(given);
        StoreArgument Of(Option<string?> option) => new(option.Name, given.GetValue(option) ?? "");
        var address = StoreAddress.Parse(new StoreArgument("URL", given.GetRequiredValue(_url)), Of(_endpoint), Of(_region));
        using IExportStore store = Open(address, context.Host.Time);
        await using LogBrokerClient client = context.CreateRetryingClient();
        using var report = new ExportReport(context, options.Topic, store.Url);
        try
        {
            await ExportRun.RunAsync(client, store, options, report, context.Host.Time, ct);
            return report.Finish();
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            bool isWhole = report.Finish() == ExitCode.Ok && !context.HasMissedRecords;
            context.Info("stopped; the same command goes on where the files end");
            return isWhole ? ExitCode.Interrupted : ExitCode.Partial;
        }
        catch (ExportException e)
        {
            throw new CliException(e.Exit, e.Message, e.Hint);
        }
        catch (IOException e)
        {
            throw new CliException(ExitCode.Unexpected, e.Message, "once the store works, the same command goes on where the files end");
        }
    }

    private ExportOptions ReadOptions(ParseResult given)
    {
        bool follows = given.GetValue(_follow);
        if (!follows)
        {
            Options.RejectIfGiven(given, [_fileAge], "needs --follow");
        }

        string size = given.GetValue(_fileSize) ?? "32MiB";
        if (!HumanUnits.TryParseBytes(size, out long fileBytes) || fileBytes is < FileBytesMin or > FileBytesMax)
        {
            throw CliException.Usage(
                $"{_fileSize.Name}: '{size}' is not a size from {HumanUnits.OfBytes(FileBytesMin)} to {HumanUnits.OfBytes(FileBytesMax)}",
                $"for example {_fileSize.Name} 128MiB");
        }

        TimeSpan fileAge = DurationText.Parse(given.GetValue(_fileAge) ?? "10m", _fileAge.Name);
        RawParts raw = given.GetValue(_raw) switch
        {
            "key" => RawParts.Key,
            "value" => RawParts.Value,
            "both" => RawParts.Key | RawParts.Value,
            _ => RawParts.None,
        };
        return new ExportOptions(
            given.GetRequiredValue(_topic), fileBytes, fileAge, follows, given.GetValue(_allowGaps), given.GetValue(_group), raw);
    }
}
