using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>A source of records for <c>produce</c>. One reader at a time.</summary>
internal interface IRecordSource
{
    /// <summary>Bytes of input consumed so far, for the progress bar.</summary>
    long BytesRead { get; }

    /// <summary>The types that an export names for the key of the last record.</summary>
    TypeNames KeyTypes => default;

    /// <summary>The same for its value.</summary>
    TypeNames ValueTypes => default;

    /// <summary>Returns the next record, or null at the end. Its bytes are valid until the next call.</summary>
    /// <exception cref="CliException">The input is malformed there; the message names the record.</exception>
    ValueTask<ProducerRecord?> ReadAsync(CancellationToken ct);
}
