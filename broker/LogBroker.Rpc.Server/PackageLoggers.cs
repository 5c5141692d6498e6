using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LogBroker.Rpc.Server;

/// <summary>
/// The loggers of a server without those of the gRPC package: it logs each client that goes away as an error. What is worth a line is
/// logged here, once.
/// </summary>
internal sealed class PackageLoggers(ILoggerFactory loggers) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith("Grpc.", StringComparison.Ordinal) ? NullLogger.Instance : loggers.CreateLogger(categoryName);

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose()
    {
        // The server's creator owns them.
    }
}
