using System.Text;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace LogBroker.Cli;

/// <summary>Aligned columns for people to read. Buffers a list until it ends.</summary>
internal sealed class TableOutputWriter(CliHost host) : OutputWriter
{
    // Wide enough that nothing wraps when the table goes into a file.
    private const int WidthOfFile = 10_000;

    private static readonly (string Unit, string Kind)[] Units = [(" BYTES", " SIZE"), (" MS", " TIME")];

    private readonly List<OutputRecord> _items = [];

    public override void Single(OutputRecord record)
    {
        var facts = new Table().NoBorder().HideHeaders().AddColumn(Column()).AddColumn(Column());
        foreach (OutputField field in record.Scalars.Where(f => f.InTable))
        {
            facts.AddRow(Faint(Title(field, record).ToLowerInvariant()), new Text(Shown(field)));
        }

        Write(facts);
        foreach ((string name, IReadOnlyList<OutputRecord> items) in record.Lists)
        {
            if (items.Count > 0)
            {
                WriteLine("");
                WriteLine(OutputText.Title(name).ToLowerInvariant() + ":");
                Write(TableOf(items));
            }
        }
    }

    public override void BeginList(string name) => _items.Clear();

    public override void Item(OutputRecord record) => _items.Add(record);

    public override void EndList()
    {
        if (_items.Count > 0)
        {
            Write(TableOf(_items));
        }
    }

    private static Table TableOf(IReadOnlyList<OutputRecord> items)
    {
        Table table = new Table().NoBorder();
        foreach (OutputField field in items[0].Scalars.Where(f => f.InTable))
        {
            TableColumn column = Column(Faint(Title(field, items[0])));
            table.AddColumn(field.Value is int or long or double ? column.RightAligned() : column);
        }

        foreach (OutputRecord item in items)
        {
            table.AddRow(item.Scalars.Where(f => f.InTable).Select(f => (IRenderable)new Text(Shown(f))));
        }

        return table;
    }

    private static TableColumn Column(IRenderable? header = null) => new(header ?? Text.Empty) { Padding = new Padding(0, 0, 2, 0) };

    private static Text Faint(string text) => new(text, new Style(decoration: Decoration.Dim));

    /// <summary>
    /// Returns a column title, without the unit if the value is formatted. If that duplicates another title, appends SIZE or TIME:
    /// <c>lagMs</c> next to <c>lag</c> becomes LAG TIME.
    /// </summary>
    private static string Title(OutputField field, OutputRecord record)
    {
        string title = OutputText.Title(field.Name);
        (string? unit, string? kind) = field.Human is null ? default
            : Array.Find(Units, u => title.EndsWith(u.Unit, StringComparison.Ordinal));
        if (unit is null)
        {
            return title;
        }

        string bare = title[..^unit.Length];
        return record.Scalars.Any(f => OutputText.Title(f.Name) == bare) ? bare + kind : bare;
    }

    private static string Shown(OutputField field) => OutputText.EscapeControlChars(field.Human ?? OutputText.Plain(field.Value));

    private void WriteLine(string text) => host.Stdout.Write(Encoding.UTF8.GetBytes(text + "\n"));

    private void Write(IRenderable table)
    {
        var rendered = new StringWriter();
        IAnsiConsole console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = host.UsesColor ? AnsiSupport.Yes : AnsiSupport.No,
            ColorSystem = host.UsesColor ? ColorSystemSupport.Standard : ColorSystemSupport.NoColors,
            Interactive = InteractionSupport.No,
            // On build servers, the default enrichers override these settings.
            Enrichment = new ProfileEnrichment { UseDefaultEnrichers = false },
            Out = new AnsiConsoleOutput(rendered),
        });
        console.Profile.Width = host.StdoutIsTerminal ? Math.Max(40, host.TerminalColumns) : WidthOfFile;
        console.Write(table);
        foreach (string line in rendered.ToString().TrimEnd('\n').Split('\n'))
        {
            WriteLine(line.TrimEnd());
        }
    }
}
