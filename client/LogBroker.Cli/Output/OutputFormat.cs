namespace LogBroker.Cli;

/// <summary>The format of a command's stdout.</summary>
internal enum OutputFormat
{
    /// <summary>Aligned columns with a header, for a person. The default on a terminal.</summary>
    Table,

    /// <summary>Tab-separated values, no header, numbers plain. The default everywhere else.</summary>
    Tsv,

    /// <summary>One JSON document.</summary>
    Json,

    /// <summary>One JSON document per item, each on its own line.</summary>
    Jsonl,

    /// <summary>Comma-separated values with a header.</summary>
    Csv,
}
