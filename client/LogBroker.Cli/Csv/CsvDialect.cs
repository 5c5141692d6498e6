namespace LogBroker.Cli;

/// <summary>The CSV input options. Null means that the reader detects the setting.</summary>
/// <param name="Separator">The cell separator.</param>
/// <param name="HeaderLine">The line of the header, from 1.</param>
/// <param name="Quoting">False when a quote is an ordinary character.</param>
internal sealed record CsvDialect(char? Separator = null, long? HeaderLine = null, bool? Quoting = null)
{
    /// <summary>True unless quoting is switched off.</summary>
    public bool HasQuotes => Quoting != false;
}
