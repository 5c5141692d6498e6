using System.IO.Compression;

namespace LogBroker.Cli;

/// <summary>
/// Decompresses a gzip file, which may consist of several concatenated gzip streams. The .csproj turns on GZipStream's strict validation;
/// without it a truncated file would end as if it were complete. Not thread-safe.
/// </summary>
internal sealed class GzipInput : InputStream
{
    /// <summary>The hint for gzip data that arrives where it is not decompressed.</summary>
    public const string PipeHint = "name the .gz file as the argument FILE, without --follow, or pipe it through gzip -dc";

    private readonly FileStream _file;
    private readonly EofTrackingStream _compressed;
    private readonly GZipStream _content;

    /// <param name="file">The file to read; this stream closes it.</param>
    public GzipInput(FileStream file)
    {
        _file = file;
        _compressed = new EofTrackingStream(file);
        _content = new GZipStream(_compressed, CompressionMode.Decompress);
    }

    /// <summary>The first bytes of gzip.</summary>
    public static ReadOnlySpan<byte> Magic => [0x1f, 0x8b, 0x08];

    /// <summary>True for a name that ends in .gz.</summary>
    public static bool HasGzipExtension(string path) => path.EndsWith(".gz", StringComparison.OrdinalIgnoreCase);

    /// <summary>True for a regular file that begins with the gzip magic bytes.</summary>
    public static bool StartsWithGzipMagic(FileStream file)
    {
        Span<byte> start = stackalloc byte[Magic.Length];
        return file.CanSeek && RandomAccess.Read(file.SafeFileHandle, start, 0) == start.Length && start.SequenceEqual(Magic);
    }

    /// <exception cref="CliException">The file is damaged.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        const string Hint = "check it with gzip -t";
        try
        {
            int read = await _content.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            return read > 0 || _compressed.IsAtEnd
                ? read
                : throw CliException.Usage($"{_file.Name} has other data after its gzip data", Hint);
        }
        catch (InvalidDataException)
        {
            throw CliException.Usage($"the gzip data of {_file.Name} is truncated or damaged", Hint);
        }
    }

    protected override void Dispose(bool disposing)
    {
        _content.Dispose();
        _compressed.Dispose();
        _file.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>
    /// Tracks whether the file was read to its end, because GZipStream stops silently at trailing bytes that are not gzip.
    /// </summary>
    private sealed class EofTrackingStream(Stream file) : InputStream
    {
        public bool IsAtEnd { get; private set; }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int read = await file.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            IsAtEnd = read == 0;
            return read;
        }
    }
}
