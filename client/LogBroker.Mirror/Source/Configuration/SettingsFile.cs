namespace LogBroker.Mirror.Source.Configuration;

/// <summary>Reads a properties file or a store, also from a pipe.</summary>
internal static class SettingsFile
{
    private const int BytesMax = 4 * 1024 * 1024;

    /// <param name="path">The file.</param>
    /// <param name="invalid">Makes the exception for a problem such as "does not exist", which never contains the path.</param>
    public static byte[] Read(string path, Func<string, SourceException> invalid)
    {
        try
        {
            using FileStream stream = File.OpenRead(path);
            byte[] content = GC.AllocateUninitializedArray<byte>(BytesMax + 1);
            int length = stream.ReadAtLeast(content, content.Length, throwOnEndOfStream: false);
            return length <= BytesMax ? content[..length] : throw invalid($"is larger than {BytesMax} bytes");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw invalid(e switch
            {
                FileNotFoundException or DirectoryNotFoundException or ArgumentException => "does not exist",
                _ when Directory.Exists(path) => "is a directory",
                UnauthorizedAccessException => $"is not readable by the user {Environment.UserName}",
                _ => "cannot be read",
            });
        }
    }
}
