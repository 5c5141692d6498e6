using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace LogBroker.Cli;

/// <summary>Writes a YAML document. It quotes the text that another program would read as a number, a date, a boolean or null.</summary>
internal sealed partial class YamlOutput(TextWriter writer)
{
    private readonly Emitter _emitter = new(writer, EmitterSettings.Default.WithIndentedSequences().WithNewLine("\n"));

    /// <summary>Writes the whole document, which is a mapping.</summary>
    public void Document(Action writeEntries)
    {
        _emitter.Emit(new StreamStart());
        _emitter.Emit(new DocumentStart());
        Mapping(writeEntries);
        _emitter.Emit(new DocumentEnd(isImplicit: true));
        _emitter.Emit(new StreamEnd());
    }

    /// <summary>Writes an entry whose value is a mapping.</summary>
    public void Mapping(string key, Action writeEntries)
    {
        Text(key);
        Mapping(writeEntries);
    }

    /// <summary>Writes an entry whose value is a mapping, with some entries for each item.</summary>
    public void Mapping<T>(string key, IEnumerable<T> items, Action<T> writeEntries) => Mapping(key, () =>
    {
        foreach (T item in items)
        {
            writeEntries(item);
        }
    });

    /// <summary>Writes an entry whose value is a list, with a mapping for each item.</summary>
    public void List<T>(string key, IEnumerable<T> items, Action<T> writeEntries)
    {
        Text(key);
        _emitter.Emit(new SequenceStart(AnchorName.Empty, TagName.Empty, isImplicit: true, SequenceStyle.Block));
        foreach (T item in items)
        {
            Mapping(() => writeEntries(item));
        }

        _emitter.Emit(new SequenceEnd());
    }

    /// <summary>Writes an entry whose value is a list on one line.</summary>
    public void Texts(string key, IEnumerable<string> texts)
    {
        Text(key);
        _emitter.Emit(new SequenceStart(AnchorName.Empty, TagName.Empty, isImplicit: true, SequenceStyle.Flow));
        foreach (string text in texts)
        {
            Text(text);
        }

        _emitter.Emit(new SequenceEnd());
    }

    /// <summary>Writes an entry whose value is text, unless that is null.</summary>
    public void Text(string key, string? text)
    {
        if (text is not null)
        {
            Text(key);
            Text(text);
        }
    }

    /// <summary>Writes an entry whose value may be a number or a boolean, unless it is null.</summary>
    public void Value(string key, object? value)
    {
        if (value is not null)
        {
            string text = OutputText.Plain(value);
            Text(key);
            Scalar(text, isPlain: NumberOrBoolean().IsMatch(text) || PlainText().IsMatch(text));
        }
    }

    [GeneratedRegex(@"\A(?!(?i:y|n|yes|no|on|off|true|false|null)\z)[A-Za-z_][A-Za-z0-9._,:/@=-]*\z")]
    private static partial Regex PlainText();

    [GeneratedRegex(@"\A(true|false|-?(0|[1-9][0-9]*)(\.[0-9]+|[KMGT]iB)?)\z")]
    private static partial Regex NumberOrBoolean();

    private void Mapping(Action writeEntries)
    {
        _emitter.Emit(new MappingStart(AnchorName.Empty, TagName.Empty, isImplicit: true, MappingStyle.Block));
        writeEntries();
        _emitter.Emit(new MappingEnd());
    }

    private void Text(string text) => Scalar(text, PlainText().IsMatch(text));

    private void Scalar(string text, bool isPlain) => _emitter.Emit(new Scalar(
        AnchorName.Empty, TagName.Empty, text, isPlain ? ScalarStyle.Plain : ScalarStyle.DoubleQuoted, isPlainImplicit: true,
        isQuotedImplicit: true));
}
