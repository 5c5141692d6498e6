using System.Globalization;
using LogBroker.Bench.Publish;

namespace LogBroker.Bench.Interfaces;

/// <summary>The measured times, each with its factor to the cheapest interface, and to the sibling through the same interface.</summary>
/// <param name="cliStart">The CLI's shortest command. It does not count in a comparison with another interface.</param>
internal sealed class InterfaceTable(TimeSpan cliStart)
{
    private readonly Dictionary<(string Operation, Interface Through), TimeSpan> _times = [];

    public void Add(Operation operation, Interface through, TimeSpan time) => _times[(operation.Name, through)] = time;

    public string Format(IEnumerable<Operation> operations)
    {
        var table = new MarkdownTable("operation", "sibling", "SDK", "Kafka", "HTTP", "CLI", "console") { WordColumns = 2 };
        foreach (Operation operation in operations)
        {
            table.Add([operation.Name, operation.Sibling ?? "", .. Enum.GetValues<Interface>().Select(i => CellOf(operation, i))]);
        }

        return table + "Milliseconds, ×the cheapest interface of the row, (×the sibling through the same interface).\n"
            + $"The first factor of the CLI leaves out its start, {Number(cliStart.TotalMilliseconds)} ms.\n";
    }

    public static string Number(double value) => value.ToString(
        value switch
        {
            < 1 => "0.00",
            < 10 => "0.0",
            _ => "0",
        },
        CultureInfo.InvariantCulture);

    private string CellOf(Operation operation, Interface through)
    {
        if (!_times.TryGetValue((operation.Name, through), out TimeSpan time))
        {
            return operation.Interfaces.Contains(through) ? "failed" : "";
        }

        string cell = Number(time.TotalMilliseconds);
        if (WorkOf(operation, through) is { } work && operation.Interfaces.Min(i => WorkOf(operation, i)) is { } least && least < work)
        {
            cell += $" ×{Number(work / least)}";
        }

        if (operation.Sibling is { } sibling && _times.TryGetValue((sibling, through), out TimeSpan siblingTime))
        {
            cell += $" (×{Number(time / siblingTime)})";
        }

        return cell;
    }

    /// <summary>Null for a failure, and for a command that mostly starts, because the rest of its time is noise.</summary>
    private TimeSpan? WorkOf(Operation operation, Interface through)
    {
        if (!_times.TryGetValue((operation.Name, through), out TimeSpan time))
        {
            return null;
        }

        if (through != Interface.Cli)
        {
            return time;
        }

        return time >= 2 * cliStart ? time - cliStart : null;
    }
}
