namespace LogBroker.Server.Configuration;

/// <summary>The configuration keys of the archive.</summary>
public static class ArchiveConfigKeys
{
    private const long MiB = 1024 * 1024;

    public static readonly ConfigKey Url = new("Archive:Url", ConfigType.Text, "",
        "The store for archived records and backups, the same on every node: s3://BUCKET/PREFIX, or a directory that exists and that "
        + "all nodes share. Empty: a single node uses the directory archive in its data directory, and a cluster has no store.")
    { AllowsEmpty = true, Max = 768, ShortFlag = "--archive", HelpName = "s3://BUCKET/PREFIX|DIR" };

    public static readonly ConfigKey Endpoint = new("Archive:Endpoint", ConfigType.Url, "",
        "The address of an S3-compatible server, such as MinIO. Empty: AWS, unless the AWS SDK's own configuration names an endpoint.")
    { AllowsEmpty = true };

    public static readonly ConfigKey Region = new("Archive:Region", ConfigType.Text, "",
        "The bucket's region. Empty: the variable AWS_REGION; without it, us-east-1 if Archive:Endpoint is set, and otherwise the "
        + "region of the AWS profile or the EC2 instance.")
    { AllowsEmpty = true, Max = 63, HelpName = "REGION" };

    public static readonly ConfigKey PathStyle = new("Archive:PathStyle", ConfigType.Flag, "",
        "Puts the bucket into the path of requests instead of their host name. Empty: true if Archive:Endpoint is set.")
    { AllowsEmpty = true };

    public static readonly ConfigKey Encryption = new("Archive:Encryption", ConfigType.Choice, "bucket",
        "The server-side encryption that uploads request, as a bucket's policy may demand. bucket: none, so the bucket's default applies.")
    { Choices = ["bucket", "sse-s3", "sse-kms"] };

    public static readonly ConfigKey KmsKey = new("Archive:KmsKey", ConfigType.Text, "",
        "The ARN, id or alias of the key for sse-kms. Empty: the key that AWS manages for S3.")
    { AllowsEmpty = true, Max = 2048, HelpName = "KEY" };

    public static readonly ConfigKey Backups = new("Archive:Backups", ConfigType.Flag, "",
        "Also stores the metadata, committed offsets, the state of queues and compacted topics, which a restore of the cluster needs. "
        + "The metadata includes users' password hashes. Use the same value on every node. Empty: true if Archive:Url is set.")
    { AllowsEmpty = true };

    public static readonly ConfigKey UploadInterval = new("Archive:UploadInterval", ConfigType.Duration, "5m",
        "The age at which records are uploaded, however few they are. A restore loses about this much of archived and compacted topics; "
        + "other topics come back empty. A shorter time costs more requests.")
    { Min = 100, Max = 24 * 3600_000 };

    public static readonly ConfigKey ObjectBytes = new("Archive:ObjectBytes", ConfigType.Bytes, "60MiB",
        "The maximum bytes of records in one object, unless one batch is larger. At most Archive:UploadMemory, to which the default "
        + "shrinks.")
    { Min = 1024, Max = 1024 * MiB };

    public static readonly ConfigKey UploadMemory = new("Archive:UploadMemory", ConfigType.Bytes, "128MiB",
        "Memory for the objects that the node is uploading. The default shrinks in a container with less than 2GiB.")
    { Min = MiB };

    public static readonly ConfigKey CacheMemory = new("Archive:CacheMemory", ConfigType.Bytes, "256MiB",
        "Memory for downloaded records, shared by all readers. Cached listings of the store take about an eighth more. The default "
        + "shrinks in a container with less than 2GiB.")
    { Min = 16 * MiB };

    internal static ConfigKey[] All =>
        [Url, Endpoint, Region, PathStyle, Encryption, KmsKey, Backups, UploadInterval, ObjectBytes, UploadMemory, CacheMemory];
}
