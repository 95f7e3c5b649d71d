using System.CommandLine;
using System.CommandLine.Parsing;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Harness.Cli.Sources;

/// <summary>
/// Reads a <see cref="RunSpec"/> from the command line, environment variables such as <c>TESTBED_RATE</c>, and an
/// options file, in that order of precedence. Throws <see cref="UsageException"/> with one line per error.
/// </summary>
internal static class OptionSources
{
    /// <summary>The <c>--options</c> flag. Commands without it also ignore environment variables.</summary>
    public static readonly Flag<string?> File = new(
        "--options", Forms.Text("FILE")!,
        "File with more options: one per line, such as rate=500, or a JSON object. Environment variables such as "
        + "TESTBED_RATE override it, and the command line overrides both.");

    /// <param name="positional">The options that the command line gives as arguments, without their names.</param>
    public static RunSpec Read(ParseResult parse, CliContext context, params FlagText[] positional)
    {
        var command = (CliCommand)parse.CommandResult.Command;
        var spec = RunSpec.Read([.. Typed(parse), .. positional], context.DirectoryPath);
        if (TakesVariables(command))
        {
            spec = Over(OfVariables(command, context));
        }

        return spec.Get(File) is { } path ? Over(OfFile(command, path, context)).Without(File) : spec;

        RunSpec Over(IEnumerable<FlagText> lower) =>
            spec.Over(RunSpec.Read(lower.Where(text => spec.Admits(text.Flag)), context.DirectoryPath));
    }

    /// <summary>Reads only the given options, and ignores all errors and any options file that is a pipe.</summary>
    public static RunSpec Peek(ParseResult parse, CliContext context, params Flag[] wanted)
    {
        var command = (CliCommand)parse.CommandResult.Command;
        List<FlagText> texts = [.. Typed(parse), .. TakesVariables(command) ? OfVariables(command, context) : []];
        try
        {
            if (texts.Find(text => text.Flag == File)?.Text is { } path
                && UserTextFile.IsStored(Path.Combine(context.DirectoryPath, path)))
            {
                texts.AddRange(
                    from line in OptionFile.Read(path, context.DirectoryPath)
                    from flag in wanted
                    where Plain(flag.Name) == Plain(line.Name)
                    select new FlagText(flag, line.Value, Origin.Given));
            }
        }
        catch (UsageException)
        {
            // The command itself reports the error.
        }

        var firsts = texts.Where(text => wanted.Contains(text.Flag)).DistinctBy(text => text.Flag);
        return firsts.Aggregate(RunSpec.Empty, WithValid);

        RunSpec WithValid(RunSpec spec, FlagText text)
        {
            try
            {
                return spec.Over(RunSpec.Read([text], context.DirectoryPath));
            }
            catch (UsageException)
            {
                return spec;
            }
        }
    }

    private static IEnumerable<(string Name, Flag Flag)> Variables(CliCommand command) =>
        from flag in command.Flags
        where !flag.IsHidden && flag != Flags.NodeProgram // TESTBED_NODE_PROGRAM applies only to built-in stores.
        from name in flag.Variables
        select (name, flag);

    /// <summary>
    /// Recovers the options of a run recorded by harness version 2abd54a or b8afb92. Those versions stored the command
    /// line instead of a run spec. If the run was part of a comparison, 2abd54a stored the <c>compare</c> command line,
    /// so the options specific to the run are taken from other fields of the manifest.
    /// </summary>
    public static IEnumerable<(string Name, string Text)> OfArguments(Manifest manifest, ParseResult now)
    {
        var parse = now.RootCommandResult.Command.Parse(AgainCommand.Arguments(manifest), now.Configuration);
        var command = parse.CommandResult.Command.Name;
        UsageException.ThrowIf(command is not ("run" or "compare"), $"{manifest.RunId} was not created by 'harness run' or 'harness compare'");
        if (parse.Errors.Count > 0)
        {
            throw new UsageException($"{manifest.RunId} cannot be repeated: {UsageErrors.Lines(parse)[0]}");
        }

        var said = Typed(parse).Select(text => (text.Flag.Name, text.Text));
        return command == "run" ? said : EarlierRun.OfComparison(manifest, said);
    }

    private static bool TakesVariables(CliCommand command) => !command.IgnoresVariables && command.Flags.Contains(File);

    private static IEnumerable<FlagText> Typed(ParseResult parse) =>
        from result in parse.CommandResult.Children.OfType<OptionResult>()
        where !result.Implicit
        join flag in ((CliCommand)parse.CommandResult.Command).Flags on result.Option.Name equals flag.Name
        from text in result.Tokens.Select(token => token.Value).DefaultIfEmpty("")
        select new FlagText(
            flag, text, Origin.Given, result.IdentifierToken?.Value is ['-', '-', ..] name ? name : null);

    /// <summary>Reads options from environment variables. A repeatable option takes one value per line.</summary>
    private static IEnumerable<FlagText> OfVariables(CliCommand command, CliContext context) =>
        from variable in Variables(command)
        let all = context.Variables.GetValueOrDefault(variable.Name, "")
        from text in variable.Flag.Form.IsRepeatable ? all.ReplaceLineEndings("\n").Split('\n') : [all]
        where !string.IsNullOrWhiteSpace(text)
        select new FlagText(variable.Flag, text.Trim(), new Origin(OriginKind.Variable, variable.Name));

    private static IEnumerable<FlagText> OfFile(CliCommand command, string path, CliContext context)
    {
        var flags = command.Flags.Where(flag => !flag.IsHidden && flag != File).ToList();
        foreach (var (place, name, text) in OptionFile.Read(path, context.DirectoryPath))
        {
            // -P and -p are the only names that differ just by case. Without an exact match, the later one (-p) wins.
            var flag = flags.Find(each => each.Names.Contains(name))
                ?? flags.FindLast(each => each.Names.Select(Plain).Contains(Plain(name)))
                ?? throw new UsageException($"{place}: {HelpText.Path(command)} has no option '{name}'"
                    + Suggestions.Hint(name.TrimStart('-').Replace('_', '-').ToLowerInvariant(),
                        flags.Select(each => each.Name[2..])));
            UsageException.ThrowIf(text.Length == 0 && !flag.Form.IsSwitch, $"{place}: {flag.Name} needs a value");
            yield return new FlagText(flag, text, new Origin(OriginKind.File, place));
        }
    }

    /// <summary>Normalizes a name so that max-lag, MAX_LAG and maxLag are equal.</summary>
    private static string Plain(string name) =>
        string.Concat(name.Where(char.IsAsciiLetterOrDigit)).ToLowerInvariant();
}
