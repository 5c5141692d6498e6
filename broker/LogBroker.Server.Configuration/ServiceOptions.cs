namespace LogBroker.Server.Configuration;

/// <summary>The options that packaging/systemd/logbrokerd.service gives to the broker. A test compares the two.</summary>
public static class ServiceOptions
{
    public const string FilePath = "/etc/logbroker/logbrokerd.env";

    /// <summary>The service's working directory, and its data directory unless the file names another.</summary>
    internal const string StateDirectory = "/var/lib/logbroker";

    internal const string DataDirectoryVariable = "LOGBROKER__STORAGE__DATADIRECTORY";

    /// <summary>False only if the file is known to be missing. Its directory is closed to most users.</summary>
    public static bool MayExist()
    {
        try
        {
            _ = File.GetAttributes(FilePath);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e is not (FileNotFoundException or DirectoryNotFoundException);
        }
    }

    /// <summary>Adds the unit's own variable to those of the file, and enters the directory in which its relative paths begin.</summary>
    public static void Assume(Dictionary<string, string> variables)
    {
        variables.TryAdd(DataDirectoryVariable, StateDirectory);
        try
        {
            Directory.SetCurrentDirectory(StateDirectory);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // systemd creates it at the first start.
        }
    }
}
