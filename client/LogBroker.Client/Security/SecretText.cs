using System.Text;

namespace LogBroker.Client;

/// <summary>Reads a password or token from a file or pipe, accepting a byte order mark and CRLF. Also compiled into the CLI.</summary>
internal static class SecretText
{
    private const int CharsMax = 64 * 1024;

    /// <exception cref="ArgumentException">It cannot be read, or is not one line of text.</exception>
    public static string ReadFile(string file, string kind)
    {
        try
        {
            using var stream = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 0);
            return Read(stream, $"the {kind} in {file}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            string problem = e is FileNotFoundException or DirectoryNotFoundException ? "does not exist"
                : Directory.Exists(file) ? "is a directory"
                : $"cannot be read: {e.Message}";
            throw new ArgumentException($"the {kind} file {file} {problem}", e);
        }
    }

    /// <summary>Reads the only line of a stream, without its line ending.</summary>
    /// <exception cref="ArgumentException">It is not one line of text.</exception>
    public static string Read(Stream stream, string what)
    {
        using var reader = new StreamReader(stream, Encoding.UTF8, detectEncodingFromByteOrderMarks: true, leaveOpen: true);
        var read = new StringBuilder();
        Span<char> piece = stackalloc char[1024];
        while (read.Length <= CharsMax && reader.Read(piece) is var count and > 0)
        {
            read.Append(piece[..count]);
        }

        string text = read.ToString().TrimEnd('\r', '\n');
        string? problem = ProblemOf(text, read.Length);
        return problem is null ? text : throw new ArgumentException($"{what} {problem}; it must be one line of text");
    }

    private static string? ProblemOf(string text, int charsRead)
    {
        if (text.Length == 0)
        {
            return "is empty";
        }

        if (charsRead > CharsMax)
        {
            return $"has more than {CharsMax} characters";
        }

        if (text.Contains('\ufffd', StringComparison.Ordinal))
        {
            return "is not UTF-8";
        }

        if (text.Any(char.IsControl))
        {
            return "has several lines or a control character";
        }

        return null;
    }
}
