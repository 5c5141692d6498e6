using System.Runtime.CompilerServices;
using LogBroker.Archive;
using LogBroker.Archive.S3;
using LogBroker.Rpc;
using LogBroker.Server.Configuration;
using LogBroker.Storage;

namespace LogBroker.Server.Settings;

/// <summary>The validated configuration of the archive. Immutable.</summary>
internal sealed class ArchiveOptions
{
    private const string S3Scheme = "s3://";
    private const string DefaultDirectory = "archive";
    private const string BucketRemedy = "set Archive:Url to s3://BUCKET/PREFIX, or remove this key";
    private const string UrlRemedy = "give s3://BUCKET/PREFIX or a directory; Archive:Endpoint takes the address of a server";

    private readonly EffectiveConfig _config;
    private readonly string _dataDirectory;

    private ArchiveOptions(EffectiveConfig config, bool isCluster)
    {
        _config = config;
        _dataDirectory = FullPath(config.Text(ConfigTable.DataDirectory));
        string text = config.Text(ArchiveConfigKeys.Url);
        if (text.Length == 0)
        {
            Url = isCluster ? "" : Path.Combine(_dataDirectory, DefaultDirectory);
        }
        else
        {
            Url = text.Contains("://", StringComparison.Ordinal) || text.Any(char.IsControl) ? text.TrimEnd('/') : FullPath(text);
        }
    }

    /// <summary>An s3:// address or an absolute path, without a trailing slash; empty if the node has no store.</summary>
    public string Url { get; }

    private bool IsS3 => Url.StartsWith(S3Scheme, StringComparison.Ordinal);

    private bool IsInDataDirectory => Url.StartsWith(_dataDirectory + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    /// <summary>The bucket, followed by the parts of the prefix.</summary>
    private string[] S3Path => Url[S3Scheme.Length..].Split('/');

    /// <summary>Reads the options, and adds what is wrong with them to <paramref name="errors"/>. Does no I/O.</summary>
    public static ArchiveOptions From(EffectiveConfig config, bool isCluster, List<ConfigError> errors)
    {
        var options = new ArchiveOptions(config, isCluster);
        ConfigError?[] found = [options.CheckUrl(isCluster), options.CheckServer(), options.CheckEncryption(), options.CheckLimits()];
        errors.AddRange(found.OfType<ConfigError>());
        return options;
    }

    public bool StoresBackups => FlagOr(ArchiveConfigKeys.Backups, whenSet: ArchiveConfigKeys.Url);

    /// <summary>The broker's settings.</summary>
    /// <param name="dataDisk">The disk of the data directory, which is in memory for a test server.</param>
    public ArchiveSettings SettingsOf(IDisk dataDisk) => new()
    {
        Url = Url,
        OpenStore = Url.Length == 0 ? null : () => IsS3 ? OpenS3() : OpenDirectory(dataDisk),
        StoresBackups = StoresBackups,
        UploadIntervalMs = _config.Number(ArchiveConfigKeys.UploadInterval),
        ObjectBytesMax = (int)Math.Min(_config.Number(ArchiveConfigKeys.ObjectBytes), _config.Number(ArchiveConfigKeys.UploadMemory)),
        UploadBytesMax = _config.Number(ArchiveConfigKeys.UploadMemory),
        CacheBytesMax = _config.Number(ArchiveConfigKeys.CacheMemory),
    };

    private static string FullPath(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));

    private static bool IsName(string name) => name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.' or '_');

    private bool IsSet(ConfigKey key) => _config.Text(key).Length > 0;

    private bool FlagOr(ConfigKey flag, ConfigKey whenSet) => IsSet(flag) ? _config.Number(flag) != 0 : IsSet(whenSet);

    private ConfigError? CheckUrl(bool isCluster)
    {
        ConfigError Error(string problem, string remedy) => _config.Error(ArchiveConfigKeys.Url, problem, remedy);
        if (IsS3)
        {
            if (S3Path[0].Length < 3 || !IsName(S3Path[0]))
            {
                return Error("has no bucket name of at least three letters, digits, '-' and '.'", UrlRemedy);
            }

            if (S3Path[0].EndsWith(S3Settings.DirectoryBucketSuffix, StringComparison.Ordinal)
                || S3Path[0].EndsWith(S3Settings.DirectoryAccessPointSuffix, StringComparison.Ordinal))
            {
                return Error(S3Settings.DirectoryBucketProblem, "give a general purpose bucket");
            }

            if (S3Path.Any(part => !IsName(part.Replace('=', '-')) || part is "." or ".."))
            {
                return Error("has an invalid prefix", "use names of letters, digits, '-', '.', '_' and '=', with one '/' between them");
            }

            return null;
        }

        string text = _config.Text(ArchiveConfigKeys.Url);
        if (text.Contains("://", StringComparison.Ordinal) || text.StartsWith("s3:", StringComparison.Ordinal) || text.Any(char.IsControl))
        {
            return Error("is neither an s3:// address nor a path", UrlRemedy);
        }

        if (Url == _dataDirectory || Url == Path.GetPathRoot(_dataDirectory))
        {
            return Error("is the data directory or the root directory", "give a directory of its own");
        }

        if (isCluster && IsInDataDirectory)
        {
            return Error(
                "is inside the data directory, which the other nodes cannot read", "give a bucket, or a directory that all nodes share");
        }

        return null;
    }

    private ConfigError? CheckServer()
    {
        if (!IsS3)
        {
            return Array.Find([ArchiveConfigKeys.Endpoint, ArchiveConfigKeys.Region, ArchiveConfigKeys.PathStyle], IsSet) is { } unused
                ? _config.Error(unused, "applies only to a bucket", BucketRemedy)
                : null;
        }

        if (IsSet(ArchiveConfigKeys.Endpoint)
            && new Uri(_config.Text(ArchiveConfigKeys.Endpoint)) is not { UserInfo: "", Query: "", Fragment: "" })
        {
            // Without the value, which may hold a secret.
            return _config.Error(ArchiveConfigKeys.Endpoint, "has credentials, a query or a fragment", "give only http[s]://HOST:PORT") with
            {
                Value = null,
            };
        }

        return IsSet(ArchiveConfigKeys.Region) && !IsName(_config.Text(ArchiveConfigKeys.Region))
            ? _config.Error(ArchiveConfigKeys.Region, "is not the name of a region", "give one such as eu-central-1")
            : null;
    }

    private ConfigError? CheckEncryption()
    {
        string encryption = _config.Text(ArchiveConfigKeys.Encryption);
        if (!IsS3 && encryption != "bucket")
        {
            return _config.Error(ArchiveConfigKeys.Encryption, "applies only to a bucket", BucketRemedy);
        }

        if (IsSet(ArchiveConfigKeys.KmsKey) && encryption != "sse-kms")
        {
            return _config.Error(
                ArchiveConfigKeys.KmsKey, "applies only to SSE-KMS", "set Archive:Encryption to sse-kms, or remove this key");
        }

        return _config.Text(ArchiveConfigKeys.KmsKey).All(c => c is > ' ' and <= '~')
            ? null
            : _config.Error(ArchiveConfigKeys.KmsKey, "is not the name of a key", "give its ARN, its id, or alias/NAME");
    }

    private ConfigError? CheckLimits()
    {
        if (Url.Length == 0 && _config.Number(ArchiveConfigKeys.Backups) != 0)
        {
            return _config.Error(ArchiveConfigKeys.Backups, "needs a store, and a cluster has none by default", "set Archive:Url");
        }

        if (_config[ArchiveConfigKeys.ObjectBytes] is { Origin: not ConfigOrigin.Default } size
            && size.Number > _config.Number(ArchiveConfigKeys.UploadMemory))
        {
            return _config.Error(
                size.Key, $"is more than Archive:UploadMemory ({_config.Text(ArchiveConfigKeys.UploadMemory)})", "change one of them");
        }

        return null;
    }

    private DirectoryObjectStore OpenDirectory(IDisk dataDisk)
    {
        IDisk disk = IsInDataDirectory ? dataDisk : HostSystem.Disk;
        long headroom = _config.Number(ConfigTable.DiskHeadroom);
        var settings = new DirectoryStoreSettings(Url)
        {
            CreatesDirectory = Url == Path.Combine(_dataDirectory, DefaultDirectory),
            Headroom = IsInDataDirectory ? new DiskSpaceGuard(disk, _dataDirectory, headroom > 0 ? headroom : null) : null,
        };
        return new DirectoryObjectStore(disk, settings, TimeProvider.System);
    }

    /// <summary>Not inlined, and returns the interface, so that no other method makes .NET load the S3 assemblies.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private IObjectStore OpenS3() => new S3ObjectStore(new S3Settings(S3Path[0], string.Join('/', S3Path[1..]))
    {
        Endpoint = _config.Text(ArchiveConfigKeys.Endpoint),
        Region = _config.Text(ArchiveConfigKeys.Region),
        UsesPathStyle = FlagOr(ArchiveConfigKeys.PathStyle, whenSet: ArchiveConfigKeys.Endpoint),
        Encryption = _config.Text(ArchiveConfigKeys.Encryption) switch
        {
            "sse-s3" => S3Encryption.S3,
            "sse-kms" => S3Encryption.Kms,
            _ => S3Encryption.Bucket,
        },
        KmsKey = _config.Text(ArchiveConfigKeys.KmsKey),
        Connect = HostConnector.OpenStreamAsync,
    });
}
