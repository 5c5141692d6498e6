using System.Globalization;
using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Reads the positions of jobs from <c>--offset</c> and <c>--receipts</c>.</summary>
internal static class JobOffsets
{
    private const int OffsetsMax = 1_000_000;

    /// <summary>Parses offsets, lists and ranges. Returns each offset once, in ascending order.</summary>
    /// <exception cref="CliException">One is malformed, or they are too many.</exception>
    public static long[] Parse(IEnumerable<string> texts)
    {
        List<long> offsets = [];
        foreach (string part in texts.SelectMany(text => text.Split(',')))
        {
            string[] bounds = part.Split('-');
            if (bounds.Length > 2 || !TryParse(bounds[0], out long first) || !TryParse(bounds[^1], out long last) || last < first)
            {
                throw CliException.Usage($"--offset: {ShownValue.Of(part)} is not an offset", "for example 7, 7,9 or 7-20");
            }

            if (last - first >= OffsetsMax - offsets.Count)
            {
                throw CliException.Usage(
                    $"--offset: with {part} there are more than {HumanSize.Count(OffsetsMax)} offsets",
                    "cancel them in parts, or skip them with queue reset");
            }

            offsets.AddRange(Enumerable.Sequence(first, last, 1));
        }

        return [.. offsets.Distinct().Order()];
    }

    /// <summary>Reads lines of JSON with a topic, a partition and an offset. Returns each job once.</summary>
    /// <exception cref="CliException">The file cannot be read, or a line is no receipt.</exception>
    public static async Task<JobOffset[]> ReadReceiptsAsync(CliHost host, string path, CancellationToken ct)
    {
        List<JobOffset> jobs = [];
        try
        {
            using StreamReader reader = path == "-" ? new StreamReader(host.Stdin, leaveOpen: true) : File.OpenText(path);
            for (long number = 1; await reader.ReadLineAsync(ct).AsTask().WaitAsync(ct) is { } line; number++)
            {
                if (!string.IsNullOrWhiteSpace(line))
                {
                    jobs.Add(ParseReceipt(line) ?? throw CliException.Usage(
                        $"--receipts: line {number} is not a receipt with an offset: {ShownValue.Of(line)}",
                        """expected lines of produce -o jsonl, such as {"topic":"mail","partition":0,"offset":7}"""));
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            ExitCode exit = e is FileNotFoundException or DirectoryNotFoundException ? ExitCode.NotFound : ExitCode.Usage;
            throw new CliException(exit, $"--receipts: cannot read {ShownValue.Of(path)}: {e.Message}");
        }

        return [.. jobs.Distinct()];
    }

    private static JobOffset? ParseReceipt(string line)
    {
        try
        {
            var receipt = JsonElement.Parse(line);
            string? topic = receipt.GetProperty("topic").GetString();
            long offset = receipt.GetProperty("offset").GetInt64();
            return topic is null || offset < 0 ? null : new JobOffset(topic, receipt.GetProperty("partition").GetInt32(), offset);
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    private static bool TryParse(string text, out long offset) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out offset);
}
