using System.CommandLine;
using System.CommandLine.Completions;
using System.Text;

namespace Testbed.Harness.Cli;

/// <summary>
/// Generates table-driven completion scripts. The tables list the words that may follow each command and the values of
/// each option. Every shell gets the same tables in its own syntax.
/// </summary>
internal static class CompletionScripts
{
    private const string Runs = "@runs";
    private const string Files = "@files";
    private const string Directories = "@directories";

    private const string BashBody = """
        _harness_runs() {
          local directory=$PWD
          while [ -n "$directory" ] && [ ! -f "$directory/Testbed.sln" ]; do directory=${directory%/*}; done
          command ls -r "${directory:-$PWD}/results/runs" 2>/dev/null | grep -v '^compare-'
        }

        _harness() {
          local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD-1]} verb="" word offers
          if [ "$current" = "=" ]; then
            current=""
          elif [ "$previous" = "=" ]; then
            previous=${COMP_WORDS[COMP_CWORD-2]}
          fi
          for word in "${COMP_WORDS[@]:1:$((COMP_CWORD-1))}"; do
            case "$word" in -*) break ;; esac
            if _harness_words "${verb:+$verb }$word" >/dev/null; then verb="${verb:+$verb }$word"; else break; fi
          done
          if ! offers=$(_harness_values "$verb $previous"); then
            case "$current" in
              -*) offers=$(_harness_options "$verb") ;;
              *) offers=$(_harness_words "$verb") ;;
            esac
          fi
          COMPREPLY=()
          case " $offers " in *" @runs "*) offers="$offers $(_harness_runs)" ;; esac
          while IFS= read -r word; do
            case "$word" in "" | @*) ;; *) COMPREPLY+=("$word") ;; esac
          done < <(compgen -W "$offers" -- "$current")
          case " $offers " in
            *" @files "*) word=-f ;;
            *" @directories "*) word=-d ;;
            *) return ;;
          esac
          compopt -o filenames 2>/dev/null
          while IFS= read -r word; do
            [ -z "$word" ] || COMPREPLY+=("$word")
          done < <(compgen "$word" -- "$current")
        }

        """;

    private const string FishBody = """
        function __harness_runs
            set -l directory $PWD
            while test -n "$directory"; and not test -f "$directory/Testbed.sln"
                set directory (string replace -r '/[^/]*$' '' -- $directory)
            end
            test -n "$directory"; or set directory $PWD
            command ls -r "$directory/results/runs" 2>/dev/null | string match -v 'compare-*'
        end

        """;

    private const string PwshBody = """
        function Get-HarnessRuns {
            $directory = Get-Item .
            while ($directory -and -not (Test-Path (Join-Path $directory.FullName 'Testbed.sln'))) { $directory = $directory.Parent }
            if (-not $directory) { $directory = Get-Item . }
            Get-ChildItem (Join-Path $directory.FullName 'results/runs') -Name -ErrorAction SilentlyContinue |
                Where-Object { $_ -notlike 'compare-*' } | Sort-Object -Descending
        }
        Register-ArgumentCompleter -Native -CommandName harness, harness.cmd, harness.sh -ScriptBlock {
            param($word, $ast, $position)
            $path = ''
            $previous = ''
            $tokens = @($ast.CommandElements | Select-Object -Skip 1 | ForEach-Object { $_.ToString() })
            if ($word -and $tokens.Count) { $tokens = @($tokens | Select-Object -SkipLast 1) }
            foreach ($token in $tokens) {
                $previous = $token
                $next = if ($path) { "$path $token" } else { $token }
                if ($words.ContainsKey($next)) { $path = $next }
            }
            $list = if ($values.ContainsKey("$path $previous")) { $values["$path $previous"] }
                elseif ($word -like '-*') { $options[$path] } else { $words[$path] }
            $list -split ' ' | ForEach-Object { if ($_ -eq '@runs') { Get-HarnessRuns } else { $_ } } |
                Where-Object { $_ -and $_ -notlike '@*' -and $_ -like "$word*" } |
                ForEach-Object { [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_) }
        }

        """;

    public static string Render(string shell, Command root)
    {
        var entries = Entries(root, "").ToList();
        return shell switch
        {
            "bash" => Bash(entries),
            "zsh" => "autoload -U +X bashcompinit && bashcompinit\n" + Bash(entries),
            "fish" => Fish(entries),
            _ => Pwsh(entries),
        };
    }

    private static IEnumerable<Entry> Entries(Command command, string path)
    {
        var options = command.Options.Where(o => !o.Hidden).ToList();
        yield return new Entry(
            path,
            command.Description ?? "",
            [.. command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name)],
            [.. options.SelectMany(o => o.Aliases.Where(a => a.Length > 2 && a[0] == '-').Append(o.Name))],
            [.. command.Arguments.SelectMany(a => WordsOf(a, a.HelpName)).Distinct()],
            [.. options.Where(o => o.ValueType != typeof(bool) && o.Arity.MaximumNumberOfValues > 0)
                .SelectMany(o => o.Aliases.Where(a => a.StartsWith('-')).Prepend(o.Name)
                    .Select(name => (name, WordsOf(o, o.HelpName))))]);
        foreach (var child in command.Subcommands.Where(c => !c.Hidden))
        {
            foreach (var entry in Entries(child, path.Length == 0 ? child.Name : path + " " + child.Name))
            {
                yield return entry;
            }
        }
    }

    /// <summary>
    /// Returns the completions for a value: its declared choices, the literals in its placeholder (<c>raft|ecc</c>),
    /// and markers for runs, files or directories if the placeholder calls for them.
    /// </summary>
    private static string[] WordsOf(Symbol symbol, string? placeholder)
    {
        var sources = symbol switch
        {
            Option option => option.CompletionSources,
            Argument argument => argument.CompletionSources,
            _ => [],
        };
        var forms = (placeholder ?? "").Split('|', ' ');
        return
        [
            .. sources.SelectMany(s => s(CompletionContext.Empty)).Select(i => i.Label)
                .Concat(forms.Where(form => form.Length > 1 && form.All(char.IsAsciiLetterLower))).Distinct(),
            .. forms.Any(form => form is "RUN" or "BASELINE") ? [Runs, Directories] : Array.Empty<string>(),
            .. forms.Any(form => form is "FILE" or "FILE.html" or "PATH") ? [Files] : Array.Empty<string>(),
            .. forms.Contains("DIR") ? [Directories] : Array.Empty<string>(),
        ];
    }

    private static string Bash(List<Entry> entries)
    {
        var text = new StringBuilder("# harness completion\n");
        Function("words", entries.Select(e => (e.Path, Words: e.First)));
        Function("options", entries.Select(e => (e.Path, Words: e.Options.AsEnumerable())));
        Function("values", Values(entries));
        text.Append(BashBody);
        return text.Append("complete -F _harness harness harness.sh ./harness.sh\n").ToString();

        void Function(string name, IEnumerable<(string Key, IEnumerable<string> Words)> rows)
        {
            text.Append($"_harness_{name}() {{\n  case \"$1\" in\n");
            foreach (var (key, words) in rows)
            {
                text.Append($"    \"{key}\") echo \"{string.Join(' ', words)}\" ;;\n");
            }

            text.Append("    *) return 1 ;;\n  esac\n}\n\n");
        }
    }

    private static string Fish(List<Entry> entries)
    {
        var text = new StringBuilder("# harness completion\n").Append(FishBody);
        foreach (var entry in entries)
        {
            var seen = entry.Path.Length == 0
                ? "__fish_use_subcommand"
                : string.Join(
                    "; and ", entry.Path.Split(' ').Select(w => "__fish_seen_subcommand_from " + w));
            foreach (var subcommand in entry.Commands)
            {
                var child = entries.Find(
                    e => e.Path == (entry.Path.Length == 0 ? subcommand : entry.Path + " " + subcommand));
                var description = (child?.Description ?? "").Replace("'", "\\'", StringComparison.Ordinal);
                text.Append($"complete -c harness -f -n '{seen}' -a {subcommand} -d '{description}'\n");
            }

            if (entry.Arguments.Length > 0)
            {
                text.Append($"complete -c harness -n '{seen}'{FishOffers(entry.Arguments)}\n");
            }

            foreach (var option in entry.Options)
            {
                var words = Array.Find(entry.Values, v => v.Name == option).Words;
                var argument = words is null ? "" : " -r" + FishOffers(words);
                text.Append($"complete -c harness -n '{seen}' -l {option.TrimStart('-')}{argument}\n");
            }
        }

        return text.ToString();
    }

    private static string FishOffers(string[] words)
    {
        var offers = words.Where(word => !word.StartsWith('@'))
            .Concat(words.Contains(Runs) ? ["(__harness_runs)"] : [])
            .Concat(words.Contains(Directories) ? ["(__fish_complete_directories)"] : []).ToList();
        return (words.Contains(Files) ? " -F" : " -f")
            + (offers.Count == 0 ? "" : $" -a '{string.Join(' ', offers)}'");
    }

    private static string Pwsh(List<Entry> entries)
    {
        var text = new StringBuilder("# harness completion\n");
        Table("words", entries.Select(e => (e.Path, Words: e.First)));
        Table("options", entries.Select(e => (e.Path, Words: e.Options.AsEnumerable())));
        Table("values", Values(entries));
        return text.Append(PwshBody).ToString();

        void Table(string name, IEnumerable<(string Key, IEnumerable<string> Words)> rows)
        {
            text.Append($"${name} = @{{\n");
            foreach (var (key, words) in rows)
            {
                text.Append($"    '{key}' = '{string.Join(' ', words)}'\n");
            }

            text.Append("}\n");
        }
    }

    private static IEnumerable<(string Key, IEnumerable<string> Words)> Values(List<Entry> entries) =>
        entries.SelectMany(e => e.Values.Select(v => ($"{e.Path} {v.Name}", v.Words.AsEnumerable())));

    private sealed record Entry(
        string Path, string Description, string[] Commands, string[] Options, string[] Arguments,
        (string Name, string[] Words)[] Values)
    {
        /// <summary>
        /// The completions right after the command: subcommands and arguments, or options if it has neither.
        /// </summary>
        public IEnumerable<string> First =>
            Commands.Length + Arguments.Length > 0 ? Commands.Concat(Arguments) : Options;
    }
}
