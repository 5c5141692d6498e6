using System.Text;

namespace LogBroker.Client;

/// <summary>
/// Writes temporary files next to their targets and renames them once all are written: a reader sees a complete file, and a full disk
/// changes none. Also compiled into the CLI.
/// </summary>
internal sealed class FileReplacement : IDisposable
{
    private readonly Queue<(string Draft, string File)> _drafts = new();

    /// <summary>Writes the temporary file. A secret is readable only by its owner from the moment it is created.</summary>
    public void Add(string file, string text, bool isSecret)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, Options = FileOptions.WriteThrough };
        if (isSecret && !OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
        string draft = $"{file}.{Guid.NewGuid():N}.new";
        using var stream = new FileStream(draft, options);
        _drafts.Enqueue((draft, file));
        stream.Write(Encoding.UTF8.GetBytes(text));
    }

    /// <summary>Renames the temporary files to their targets, in order.</summary>
    public void Commit()
    {
        while (_drafts.TryPeek(out (string Draft, string File) next))
        {
            File.Move(next.Draft, next.File, overwrite: true);
            _drafts.Dequeue();
        }
    }

    /// <summary>Deletes the remaining temporary files.</summary>
    public void Dispose()
    {
        while (_drafts.TryDequeue(out (string Draft, string File) left))
        {
            File.Delete(left.Draft);
        }
    }
}
