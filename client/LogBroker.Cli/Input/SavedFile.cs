using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Reads a whole text file that a person has saved.</summary>
internal static class SavedFile
{
    /// <param name="context">Has stdin.</param>
    /// <param name="path">The file; <c>-</c> is stdin.</param>
    /// <param name="messagePrefix">Begins an error's message.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="CliException">It cannot be read, or is not text.</exception>
    public static async Task<string> ReadAsync(CommandContext context, string path, string messagePrefix, CancellationToken ct)
    {
        try
        {
            using var content = new MemoryStream();
            await using (Stream input = path == "-" ? context.Host.Stdin : File.OpenRead(path))
            {
                await input.CopyToAsync(content, ct);
            }

            return SavedText.Decode(content.ToArray());
        }
        catch (FormatException e)
        {
            throw CliException.Usage($"{messagePrefix}{path} {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.NotFound, messagePrefix + e.Message);
        }
    }
}
