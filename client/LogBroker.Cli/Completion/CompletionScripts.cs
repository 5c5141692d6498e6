namespace LogBroker.Cli;

/// <summary>
/// The completion script of each shell. A script has no list of commands: it passes the line to <c>logbroker __complete</c>, so it
/// stays valid after an upgrade. The response is a <see cref="CompletionResponse"/>: its kind on the first line, then one
/// candidate per line.
/// </summary>
internal static class CompletionScripts
{
    /// <summary>The script of a shell.</summary>
    public static string Of(string shell) => shell switch { "bash" => Bash, "zsh" => Zsh, "fish" => Fish, _ => PowerShell };

    private const string Bash =
        """
        # bash completion for logbroker
        _logbroker() {
            local program=${1/#\~/$HOME} kind word
            type -P -- "$program" >/dev/null || program=logbroker
            COMPREPLY=()
            {
                IFS= read -r kind
                while IFS= read -r word; do COMPREPLY+=("$word"); done
            } < <("$program" __complete bash "${COMP_LINE:0:COMP_POINT}" "$2" 2>/dev/null </dev/null)
            case $kind in
                files) compopt -o default 2>/dev/null ;;
                directories) compopt -o dirnames 2>/dev/null ;;
                keys) compopt -o nospace 2>/dev/null ;;
            esac
            return 0
        }
        complete -F _logbroker logbroker

        """;

    private const string Zsh =
        """
        #compdef logbroker
        _logbroker() {
            local program=${(Q)words[1]/#\~/$HOME}
            whence -p -- "$program" >/dev/null || program=logbroker
            local -a answer
            answer=("${(@f)$("$program" __complete zsh "${words[1,CURRENT-1]} $QIPREFIX$PREFIX" 2>/dev/null </dev/null)}")
            local kind=$answer[1]
            shift answer
            case $kind in
                files) compset -P 1 '--*='; _files ;;
                directories) compset -P 1 '--*='; _files -/ ;;
                keys) _describe logbroker answer -S '' ;;
                *) _describe logbroker answer ;;
            esac
        }
        if [[ $funcstack[1] == _logbroker ]]; then
            _logbroker "$@"
        else
            (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
            compdef _logbroker logbroker
        fi

        """;

    private const string Fish =
        """
        # fish completion for logbroker
        function __logbroker_complete
            set -l program (commandline -opc)[1]
            command -q -- $program; or set program logbroker
            set -l answer ($program __complete fish (commandline -pc | string collect) 2>/dev/null </dev/null)
            switch "$answer[1]"
                case files
                    __fish_complete_path (commandline -ct | string replace -r -- '^--[^=]*=' '')
                case directories
                    __fish_complete_directories (commandline -ct | string replace -r -- '^--[^=]*=' '')
                case '*'
                    string join -- \n $answer[2..-1]
            end
        end
        complete -c logbroker -e
        complete -c logbroker -f -a '(__logbroker_complete)'

        """;

    private const string PowerShell =
        """
        # PowerShell completion for logbroker
        Register-ArgumentCompleter -Native -CommandName logbroker -ScriptBlock {
            param($word, $command, $cursor)
            $length = $cursor - $command.Extent.StartOffset
            # In a variable, because older versions of PowerShell lose the quotes in an argument.
            $env:LOGBROKER_COMPLETE_LINE = $command.Extent.Text.PadRight($length).Substring(0, $length)
            try {
                $kind, $candidates = & $command.GetCommandName() __complete powershell 2>$null
            } finally {
                Remove-Item Env:LOGBROKER_COMPLETE_LINE
            }
            if ($kind -in 'files', 'directories') { return }
            # An empty answer would bring the names of files.
            if (-not $candidates) { return '' }
            foreach ($candidate in $candidates) {
                $text, $shown, $description = $candidate -split "`t"
                [System.Management.Automation.CompletionResult]::new($text, $shown, 'ParameterValue', $description)
            }
        }

        """;
}
