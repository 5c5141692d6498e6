using System.CommandLine;
using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary><c>--decode</c>: shows keys and values that name a schema as JSON, and reports on stderr those that stay bytes.</summary>
internal sealed class DecodeOption(CommandContext context)
{
    private const int WarningsMax = 10;

    private readonly RecordDecoder _decoder = new(context.Host.Time);
    private readonly HashSet<string> _warned = [];

    public static Option<bool> Create() =>
        Options.Switch("--decode", null, "Show keys and values that have a schema in the registry as JSON.");

    /// <summary>Returns null unless the option is given.</summary>
    public static DecodeOption? Read(CommandContext context, Option<bool> option) =>
        context.Arguments.GetValue(option) ? new(context) : null;

    /// <summary>Decodes a record. Thread-safe.</summary>
    public async ValueTask<ShownRecord> DecodeAsync(LogBrokerClient client, ShownRecord record, CancellationToken ct)
    {
        record = await _decoder.DecodeAsync(client, record, ct);
        Warn("key", record.KeyDecoding?.Failure, record);
        Warn("value", record.ValueDecoding?.Failure, record);
        return record;
    }

    private void Warn(string part, string? failure, in ShownRecord record)
    {
        if (failure is null)
        {
            return;
        }

        lock (_warned)
        {
            if (_warned.Count < WarningsMax && _warned.Add(part + failure))
            {
                context.Info(
                    $"warning: the {part} at {record.Topic}/{record.Partition}, offset {record.Offset}, is shown as bytes: "
                    + OutputText.EscapeControlChars(failure)
                    + (_warned.Count == WarningsMax ? "; no more warnings follow, but -o jsonl has every reason" : ""));
            }
        }
    }
}
