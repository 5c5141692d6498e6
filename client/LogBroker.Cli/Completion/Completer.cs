using System.CommandLine;

namespace LogBroker.Cli;

/// <summary>Finds the completions at the cursor in the command tree: a command, an option, or an option's or argument's value.</summary>
internal sealed class Completer(CommandTree tree, CliHost host)
{
    private readonly List<string> _arguments = [];
    private readonly List<string> _connectionArgs = [];
    private readonly HashSet<Option> _given = [];
    private Command _command = tree.Root;
    private Option? _pendingOption;
    private bool _hasOptionsEnded;

    /// <summary>Returns the candidates that start with the word at the cursor. Call once per instance.</summary>
    public async Task<CompletionResponse> CompleteAsync(TypedLine line, CancellationToken ct)
    {
        foreach (string word in line.Words)
        {
            ConsumeWord(word);
        }

        string current = line.Current;
        string head = "";
        if (_pendingOption is null && IsOption(current) && current.Split('=', 2) is [var name, _])
        {
            _pendingOption = Find(name);
            head = name + "=";
        }

        CompletionResponse offer = _pendingOption is { } option ? await Values().OfAsync(option, option.HelpName, ct)
            : IsOption(current) ? OptionNames()
            : _command.Subcommands.Count > 0 ? CommandNames()
            : await ArgumentValuesAsync(current, ct);
        return offer with
        {
            Candidates =
            [
                .. offer.Candidates.Select(c => c with { Word = head + c.Word })
                    .Where(c => c.Word.StartsWith(current, StringComparison.Ordinal) && !c.Word.Any(char.IsControl)),
            ],
        };
    }

    private void ConsumeWord(string word)
    {
        if (_pendingOption is { } option)
        {
            _pendingOption = null;
            _connectionArgs.AddRange(IsConnectionOption(option) ? [option.Name, word] : []);
        }
        else if (word == "--" && !_hasOptionsEnded)
        {
            _hasOptionsEnded = true;
        }
        else if (IsOption(word) && word != "-")
        {
            ConsumeOption(word);
        }
        else if (_command.Subcommands.FirstOrDefault(c => c.Name == word) is { } subcommand)
        {
            _command = subcommand;
        }
        else
        {
            _arguments.Add(word);
        }
    }

    private void ConsumeOption(string word)
    {
        string[] parts = word.Split('=', 2);
        if (Find(parts[0]) is not { } option)
        {
            return;
        }

        _given.Add(option);
        if (option.Arity.MinimumNumberOfValues == 0 && option.HelpName is null)
        {
            _connectionArgs.AddRange(IsConnectionOption(option) ? [option.Name] : []);
            return;
        }

        _pendingOption = option;
        if (parts is [_, var value])
        {
            ConsumeWord(value);
        }
    }

    private async Task<CompletionResponse> ArgumentValuesAsync(string current, CancellationToken ct)
    {
        Argument? argument = _arguments.Count < _command.Arguments.Count
            ? _command.Arguments[_arguments.Count]
            : _command.Arguments.LastOrDefault(a => a.Arity.MaximumNumberOfValues > 1);
        if (_command is CliCommand { Trailing: { } trailing })
        {
            argument = _hasOptionsEnded ? trailing : _command.Arguments[0];
        }

        if (argument is null)
        {
            return current.Length == 0 ? OptionNames() : CompletionResponse.Nothing;
        }

        // Do not suggest existing names for something that is being created.
        CompletionResponse offer = _command.Name == "create"
            ? CompletionResponse.Nothing
            : await Values().OfAsync(argument, argument.HelpName, ct);
        bool isList = argument.Arity.MaximumNumberOfValues > 1;
        return offer with { Candidates = [.. offer.Candidates.Where(c => !isList || !_arguments.Contains(c.Word))] };
    }

    private ValueCompletion Values() => new(host, tree, _command, _connectionArgs);

    private CompletionResponse CommandNames() => _arguments.Count > 0
        ? CompletionResponse.Nothing
        : new CompletionResponse(
            "words", [.. _command.Subcommands.Where(c => !c.Hidden).Select(c => new Candidate(c.Name, c.Description ?? ""))]);

    private CompletionResponse OptionNames() => new(
        "words",
        [
            .. AvailableOptions().Where(o => !o.Hidden && (!_given.Contains(o) || o.Arity.MaximumNumberOfValues > 1))
                .Select(o => new Candidate(o.Name, o.Description ?? "")),
        ]);

    private IEnumerable<Option> AvailableOptions() => _command.Options.Union(tree.Root.Options);

    private Option? Find(string name) => AvailableOptions().FirstOrDefault(o => o.Name == name || o.Aliases.Contains(name));

    private bool IsOption(string word) => !_hasOptionsEnded && word.StartsWith('-');

    private bool IsConnectionOption(Option option) => tree.Globals.All.Contains(option) && option != tree.Globals.Output;
}
