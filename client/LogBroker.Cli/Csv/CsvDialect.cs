namespace LogBroker.Cli;

/// <summary>What the options say about CSV input. Null leaves it to the reader.</summary>
/// <param name="Separator">What stands between cells.</param>
/// <param name="HeaderLine">The line of the header, from 1.</param>
/// <param name="Quoting">False when a quote is a character like others.</param>
internal sealed record CsvDialect(char? Separator = null, long? HeaderLine = null, bool? Quoting = null)
{
    /// <summary>True unless quoting is switched off.</summary>
    public bool HasQuotes => Quoting != false;
}
