using System.Security.Cryptography;
using LogBroker.Protocol;

namespace LogBroker.Server.Security;

/// <summary>The shared secret that authenticates peers. It is never logged or sent. Thread-safe.</summary>
public sealed class PeerSecret
{
    /// <summary>The shortest secret, in bytes.</summary>
    public const int BytesMin = 16;

    /// <summary>The largest file, in bytes.</summary>
    internal const int FileBytesMax = 64 * 1024;

    private const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    private readonly byte[] _bytes;
    private string? _path;
    private volatile PeerSecret? _newest;

    private PeerSecret(byte[] bytes, bool isReadableByOthers)
    {
        _bytes = bytes;
        IsReadableByOthers = isReadableByOthers;
    }

    /// <summary>True when group or other accounts can read or write the file.</summary>
    public bool IsReadableByOthers { get; }

    /// <summary>True when the file starts with a byte-order mark. It counts as part of the secret, so that all versions agree.</summary>
    public bool HasByteOrderMark => _bytes.AsSpan().StartsWith(SavedText.Utf8Mark) || SavedText.HasUtf16Mark(_bytes);

    /// <summary>Reads a secret; white space around it does not count.</summary>
    /// <returns>The secret, or null and what is wrong with the file.</returns>
    public static (PeerSecret? Secret, string? Problem) Read(string path)
    {
        try
        {
            var file = new FileInfo(path);
            if (file.Exists && file.Length > FileBytesMax)
            {
                return (null, $"is larger than {FileBytesMax} bytes");
            }

            byte[] content = File.ReadAllBytes(path);
            ReadOnlySpan<byte> secret = content.AsSpan().Trim(" \t\r\n"u8);
            bool isExposed = !OperatingSystem.IsWindows() && (File.GetUnixFileMode(path) & Others) != 0;
            return secret.Length < BytesMin
                ? (null, $"has {secret.Length} bytes, at least {BytesMin} are needed")
                : (new PeerSecret(secret.ToArray(), isExposed) { _path = file.Length > 0 ? path : null }, null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (null, $"cannot be read: {e.Message}");
        }
    }

    /// <summary>Rereads the file and returns its secret, or the last valid one if that fails. A pipe is never reread.</summary>
    public PeerSecret Newest() => _newest = (_path is null ? null : Read(_path).Secret) ?? _newest ?? this;

    /// <summary>A secret of these bytes.</summary>
    internal static PeerSecret Of(ReadOnlySpan<byte> bytes) => new(bytes.ToArray(), isReadableByOthers: false);

    /// <summary>HMAC-SHA256 of some text by this secret.</summary>
    public byte[] Mac(ReadOnlySpan<byte> text) => HMACSHA256.HashData(_bytes, text);

    public override string ToString() => "(secret)";
}
