using LogBroker.Mirror.Source;
using LogBroker.Mirror.Source.Registry;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The registry of <c>--source-registry</c>. Its failures become the source's, so that a running mirror outlives them.</summary>
internal sealed class RestRegistry(RegistryApiReader reader) : ISourceRegistry
{
    public Func<SchemaId, CancellationToken, Task<bool>> Lookup => (id, cancellation) => CallAsync(reader.HasAsync(id, cancellation));

    public async Task<SourceRegistry?> ReadChangesAsync(CancellationToken cancellation) =>
        await CallAsync(reader.ReadAsync(_ => true, cancellation));

    private static async Task<T> CallAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (CliException e)
        {
            throw e.Exit switch
            {
                ExitCode.Auth => new SourceException(SourceFailure.Authentication, $"{e.Message}; {e.Hint}"),
                ExitCode.Usage => new SourceException(SourceFailure.Configuration, $"{e.Message}; {e.Hint}"),
                _ => new SourceException(SourceFailure.Unavailable, e.Message),
            };
        }
    }
}
