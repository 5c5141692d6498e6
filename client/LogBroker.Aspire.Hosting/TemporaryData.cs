namespace LogBroker.Aspire.Hosting;

/// <summary>The data of the brokers that have no directory of their own. It lasts as long as the AppHost runs.</summary>
internal sealed class TemporaryData : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("logbroker-aspire-");

    public string PathOf(LogBrokerResource broker) => Path.Combine(_root.FullName, broker.Name);

    public void Dispose()
    {
        try
        {
            _root.Delete(recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A broker that is still stopping uses it. The operating system cleans up what is left.
        }
    }
}
