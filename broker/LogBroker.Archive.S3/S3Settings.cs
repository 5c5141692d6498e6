namespace LogBroker.Archive.S3;

/// <summary>The kinds of server-side encryption.</summary>
public enum S3Encryption
{
    /// <summary>None is requested, so the bucket's default applies.</summary>
    Bucket,

    /// <summary>SSE-S3.</summary>
    S3,

    /// <summary>SSE-KMS.</summary>
    Kms,
}

/// <summary>The settings of an <see cref="S3ObjectStore"/>. Immutable.</summary>
/// <param name="Bucket">The bucket's name.</param>
/// <param name="Prefix">The path below the bucket, without slashes at its ends; may be empty.</param>
public sealed record S3Settings(string Bucket, string Prefix)
{
    /// <summary>The end of a directory bucket's name (S3 Express One Zone). The AWS SDK recognizes one by that, on any server.</summary>
    public const string DirectoryBucketSuffix = "--x-s3";

    /// <summary>The end of the name of a directory bucket's access point.</summary>
    public const string DirectoryAccessPointSuffix = "--xa-s3";

    /// <summary>Why such a bucket is refused.</summary>
    public const string DirectoryBucketProblem = "names a directory bucket, which neither checks Content-MD5 nor lists its keys in order";

    /// <summary>The address of an S3-compatible server; empty for AWS.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>The bucket's region; empty to let the AWS SDK find it.</summary>
    public string Region { get; init; } = "";

    /// <summary>True puts the bucket into a request's path instead of its host name.</summary>
    public bool UsesPathStyle { get; init; }

    /// <summary>The server-side encryption that uploads request.</summary>
    public S3Encryption Encryption { get; init; }

    /// <summary>The key for <see cref="S3Encryption.Kms"/>; empty for the one that AWS manages.</summary>
    public string KmsKey { get; init; } = "";

    /// <summary>How long a call may make no progress. The AWS SDK itself would wait for 24 days.</summary>
    public TimeSpan StallTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Opens the connections to the store, and to the service that gives a role's credentials. Null leaves that to .NET, whose name
    /// look-ups block a thread of the pool.
    /// </summary>
    public Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    /// <summary>What messages call these settings.</summary>
    public S3SettingNames Names { get; init; } = S3SettingNames.OfNode;

    /// <summary>The location, as <c>s3://BUCKET/PREFIX</c>.</summary>
    public string Url => $"s3://{Bucket}/{Prefix}".TrimEnd('/');
}

/// <summary>The names under which a user gives the <see cref="S3Settings"/>, and that of the program that has the credentials.</summary>
public sealed record S3SettingNames(string Program, string Url, string Endpoint, string Region)
{
    public static S3SettingNames OfNode { get; } = new("broker", "Archive:Url", "Archive:Endpoint", "Archive:Region")
    {
        Encryption = "Archive:Encryption and Archive:KmsKey",
        KmsKey = "Archive:KmsKey",
    };

    public string Encryption { get; private init; } = "the bucket's default encryption";

    public string KmsKey { get; private init; } = "the bucket's default key";
}
