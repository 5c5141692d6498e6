using LogBroker.Protocol;

namespace LogBroker.Mirror.Source.Registry;

/// <summary>The schema registry of the source. Its calls throw <see cref="SourceException"/>.</summary>
internal interface ISourceRegistry
{
    /// <summary>Asks whether an id exists, if that costs less than <see cref="ReadChangesAsync"/>; else null. Thread-safe.</summary>
    Func<SchemaId, CancellationToken, Task<bool>>? Lookup { get; }

    /// <summary>
    /// Returns the whole registry with every change that was acknowledged before the call. Returns null if nothing has changed since the
    /// previous call, or if the source has no registry. One call at a time; the next may change the result of the previous one.
    /// </summary>
    Task<SourceRegistry?> ReadChangesAsync(CancellationToken cancellation);
}
