using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>
/// Tests the records of one scan against a filter. A record also matches if the result depends on a field that cannot be decoded;
/// <see cref="IRecordMatcher.DecodingProblem"/> then has the reason. Not thread-safe. Rule numbers refer to docs/internals/registry.md.
/// </summary>
public interface IScanFilter : IRecordMatcher, IDisposable
{
    /// <summary>
    /// Call it after the scan. If a record named a schema that this node did not know, it waits for the controller (G4).
    /// </summary>
    /// <returns>
    /// True if schemas have arrived: the same records must then be scanned once more, with a new filter, whose results are final.
    /// Or a retriable error, and the results must not be used.
    /// </returns>
    ValueTask<Result<bool>> MustRepeat(CancellationToken cancellation);
}
