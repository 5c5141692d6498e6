using LogBroker.Bench.Features;
using LogBroker.Bench.Load;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Nodes;
using LogBroker.Client;

namespace LogBroker.Bench.Archive;

/// <summary>
/// The archive in a MinIO: producers while it uploads, beside the same producers without it; or one reader of a preloaded topic whose
/// records have left the broker's disk.
/// </summary>
internal sealed class ArchiveWorkload : IFeatureWorkload
{
    private const string PlainTopic = "plain";
    private const string User = "dummykey";
    private const string Password = "dummysecret";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private double _plainMegabytesPerSecond;

    public string? WhyAbsent(FeaturePrograms programs) =>
        programs.Minio is null ? "there is no MinIO; put minio on the PATH, or name it in LOGBROKER_MINIO" : null;

    public async Task StartAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        string[] flags =
        [
            "--archive", $"s3://{MinioServer.Bucket}/bench", "--archive:endpoint", await StartMinioAsync(run, cancellationToken),
            "--archive:region", "us-east-1", "--archive:uploadinterval", "1s", "--storage:retentioncheckinterval", "500ms",
        ];
        await run.StartLogBrokerAsync(flags, DummyAwsAccount(run), cancellationToken);
        run.Configuration += ", archive in a local MinIO over HTTP, Archive:UploadInterval=1s, Storage:RetentionCheckInterval=500ms";
    }

    public async Task<ClientResult?> PrepareAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        await using var client = new LogBrokerClient(run.Grpc);
        await CreateArchivedAsync(run.Topic);
        ClientResult? preloaded = null;
        if (run.Scenario.IsPreloaded)
        {
            await CreateArchivedAsync(run.WarmupTopic);
            preloaded = await run.SdkAsync(LoadPhase.Prepare, cancellationToken);
            await UntilAsync(run, p => p.LocalStartOffset == p.HighWatermark, cancellationToken);
        }
        else
        {
            await run.Broker.CreateTopicAsync(PlainTopic, run.Scenario, cancellationToken);
            _plainMegabytesPerSecond = (await run.SdkAsync(LoadPhase.Run, cancellationToken, PlainTopic)).Produced!.MegabytesPerSecond;
            await client.Topics.DeleteAsync(PlainTopic, cancellationToken: cancellationToken);
        }

        NativeFile.SyncEverything();
        return preloaded;

        Task CreateArchivedAsync(string name) => client.Topics.CreateAsync(
            name,
            topic =>
            {
                topic.Partitions = run.Scenario.Partitions;
                topic.Config[ArchiveAdmin.EnableKey] = "true";
                if (run.Scenario.IsPreloaded)
                {
                    topic.Config["local.retention.ms"] = "1";
                    topic.Config["segment.ms"] = "1000";
                }
            },
            cancellationToken: cancellationToken);
    }

    public async Task<ClientResult> RunAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        ClientResult result = await run.SdkAsync(LoadPhase.Run, cancellationToken);
        if (run.Scenario.IsPreloaded)
        {
            return result with { RecordsFound = result.Consumed!.Records };
        }

        long uploaded = (await UntilAsync(run, _ => true, cancellationToken)).Sum(p => p.ArchivedEndOffset);
        return result with
        {
            Measurements =
            [
                new Measurement("written without the archive", _plainMegabytesPerSecond, "MB/s", true),
                new Measurement("uploaded when the producers end", 100.0 * uploaded / result.RecordsAcknowledged!.Value, "%", true),
            ],
        };
    }

    /// <summary>Counts the records in the store, once the uploads have caught up.</summary>
    public async Task<long> CountAsync(FeatureRun run, CancellationToken cancellationToken) =>
        (await UntilAsync(run, p => p.ArchivedEndOffset == p.HighWatermark, cancellationToken)).Sum(p => p.ArchivedEndOffset);

    /// <summary>Waits until all archived partitions meet a condition, and returns them.</summary>
    private static async Task<ArchivedPartition[]> UntilAsync(
        FeatureRun run, Func<ArchivedPartition, bool> isThere, CancellationToken cancellationToken)
    {
        await using var client = new LogBrokerClient(run.Grpc);
        while (true)
        {
            ArchiveStatus status = await client.Archive.GetStatusAsync(cancellationToken);
            ArchivedPartition[] partitions = [.. status.Partitions.Where(p => p.Kind == ArchiveKind.Tiered)];
            string[] problems = [.. status.Nodes.Select(n => n.Problem), .. partitions.Select(p => p.Problem)];
            if (problems.FirstOrDefault(p => p.Length > 0) is { } problem)
            {
                throw new BenchException($"the archive fails: {problem}");
            }

            if (partitions.All(isThere))
            {
                return partitions;
            }

            await Task.Delay(PollInterval, cancellationToken);
        }
    }

    /// <summary>Returns its endpoint once it serves.</summary>
    private static async Task<string> StartMinioAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        string data = run.PathOf("minio");
        Directory.CreateDirectory(Path.Combine(data, MinioServer.Bucket));
        string address = FeatureRun.Loopback(FreePorts.Take(1)[0]);
        var environment = new Dictionary<string, string>
        {
            ["MINIO_UPDATE"] = "off",
            ["MINIO_BROWSER"] = "off",
            ["MINIO_CALLHOME_ENABLE"] = "off",
            ["MINIO_ROOT_USER"] = User,
            ["MINIO_ROOT_PASSWORD"] = Password,
        };
        IRunningProcess minio = run.Start(
            run.Programs.Minio!, ["--certs-dir", run.PathOf("minio-certs"), "server", data, "--address", address], environment);
        string endpoint = $"http://{address}";
        while (!minio.OutputTail.Contains($"API: {endpoint}", StringComparison.Ordinal))
        {
            if (minio.HasExited)
            {
                throw new BenchException($"MinIO did not start: {minio.OutputTail}");
            }

            await Task.Delay(PollInterval, cancellationToken);
        }

        return endpoint;
    }

    /// <summary>Keeps the broker's AWS SDK away from the user's account and from metadata addresses.</summary>
    private static Dictionary<string, string> DummyAwsAccount(FeatureRun run)
    {
        Dictionary<string, string> environment = Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => name.StartsWith("AWS_", StringComparison.Ordinal))
            .ToDictionary(name => name, _ => "");
        environment["AWS_EC2_METADATA_DISABLED"] = "true";
        environment["AWS_ACCESS_KEY_ID"] = User;
        environment["AWS_SECRET_ACCESS_KEY"] = Password;
        environment["AWS_CONFIG_FILE"] = run.PathOf("no-aws-config");
        environment["AWS_SHARED_CREDENTIALS_FILE"] = run.PathOf("no-aws-credentials");
        return environment;
    }
}
