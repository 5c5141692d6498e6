using System.Text;

namespace LogBroker.Client;

/// <summary>
/// Writes files beside their places, and renames them when all are written: a reader sees a whole file, and a full disk changes none.
/// The command line compiles this too.
/// </summary>
internal sealed class FileReplacement : IDisposable
{
    private readonly Queue<(string Draft, string File)> _drafts = new();

    /// <summary>Writes the draft of a file. That of a secret is its owner's alone from the first moment.</summary>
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

    /// <summary>Puts the drafts into their places, in order.</summary>
    public void Commit()
    {
        while (_drafts.TryPeek(out (string Draft, string File) next))
        {
            File.Move(next.Draft, next.File, overwrite: true);
            _drafts.Dequeue();
        }
    }

    /// <summary>Removes the drafts that are left.</summary>
    public void Dispose()
    {
        while (_drafts.TryDequeue(out (string Draft, string File) left))
        {
            File.Delete(left.Draft);
        }
    }
}
