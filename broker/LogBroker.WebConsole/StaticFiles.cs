using System.Collections.Frozen;
using System.Formats.Tar;
using System.IO.Compression;
using System.Reflection;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace LogBroker.WebConsole;

/// <summary>Serves the files of the Assets directory and of the chart library, which are embedded in the assembly. Immutable.</summary>
internal sealed class StaticFiles
{
    private const string Prefix = "/console/assets/";
    private const string Page = "index.html";
    private const string ChartPackage = "uplot.tgz";

    private readonly FrozenDictionary<string, (byte[] Bytes, string Tag)> _files;

    public StaticFiles()
    {
        Assembly assembly = typeof(StaticFiles).Assembly;

        // A build on Windows names the folders with backslashes.
        IEnumerable<string> names = assembly.GetManifestResourceNames().Where(name => name != ChartPackage);
        var files = names.ToDictionary(name => name.Replace('\\', '/'), name =>
        {
            using Stream stream = assembly.GetManifestResourceStream(name)!;
            return Read(stream);
        });
        using var package = new TarReader(new GZipStream(assembly.GetManifestResourceStream(ChartPackage)!, CompressionMode.Decompress));
        while (package.GetNextEntry() is { } entry)
        {
            if (entry.Name is "package/dist/uPlot.esm.js" or "package/dist/uPlot.min.css")
            {
                files[Path.GetFileName(entry.Name)] = Read(entry.DataStream!);
            }
        }

        _files = files.ToFrozenDictionary();
    }

    /// <summary>Sends an asset. Every other path gets the single page, whose scripts route to the view.</summary>
    public async Task ServeAsync(HttpContext context)
    {
        HttpRequest request = context.Request;
        HttpResponse response = context.Response;
        string path = request.Path.Value!;
        string name = path.StartsWith(Prefix, StringComparison.Ordinal) ? path[Prefix.Length..] : Page;
        if (request.Method is not ("GET" or "HEAD"))
        {
            response.StatusCode = StatusCodes.Status405MethodNotAllowed;
            response.Headers.Allow = "GET, HEAD";
            return;
        }

        if (!_files.TryGetValue(name, out var file))
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        // The response to / depends on the client, so it is never cached.
        response.Headers.CacheControl = name == Page ? "no-store" : "no-cache";
        response.Headers.ETag = file.Tag;
        if (request.Headers.IfNoneMatch == file.Tag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        response.ContentLength = file.Bytes.Length;
        response.ContentType = Path.GetExtension(name) switch
        {
            ".js" => "text/javascript; charset=utf-8",
            ".css" => "text/css; charset=utf-8",
            ".svg" => "image/svg+xml",
            _ => "text/html; charset=utf-8",
        };
        if (request.Method == HttpMethods.Get)
        {
            await response.BodyWriter.WriteAsync(file.Bytes);
        }
    }

    private static (byte[] Bytes, string Tag) Read(Stream stream)
    {
        byte[] bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return (bytes, $"\"{Convert.ToHexStringLower(SHA256.HashData(bytes), 0, 12)}\"");
    }
}
