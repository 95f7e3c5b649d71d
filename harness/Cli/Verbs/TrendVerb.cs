using System.CommandLine;
using Testbed.Reports;

namespace Testbed.Harness.Cli.Verbs;

/// <summary><c>trend</c>: figures over many commits.</summary>
internal static class TrendVerb
{
    private const string Usual = "trend.csv";

    /// <summary>The verbs.</summary>
    public static Verb Create(CliContext context) => new Verb(
        "trend", "Follows the figures of runs over commits in a file that Apache Otava reads, too.",
        "harness trend add", "harness trend check").With(Add(context), Check(context));

    private static Verb Add(CliContext context)
    {
        var run = new Argument<string>("run")
        {
            HelpName = "RUN",
            Arity = ArgumentArity.ZeroOrOne,
            DefaultValueFactory = _ => "latest",
            Description = "It is " + RunChoice.Forms + " [default: latest].",
        };
        var file = FileOption();
        var commit = Values.Text(
            "--commit", "NAME", "The commit or version of the store. [default: the one that the run recorded]");
        return new Verb(
            "add", "Adds the deciding figures of a good run to the file.", "harness trend add",
            "harness trend add latest --file ecc.csv").With(run).With(file).With(commit).Does((parse, _) =>
            {
                context.Out.WriteLine(TrendReport.Add(
                    PathOf(parse, file, context), RunChoice.Resolve(parse.GetValue(run)!, context),
                    parse.GetValue(commit)));
                return ExitCodes.Ok;
            });
    }

    private static Verb Check(CliContext context)
    {
        var file = FileOption();
        return new Verb(
            "check", "Shows where figures changed for good. It never fails a build.", "harness trend check")
            .With(file).Does((parse, _) =>
            {
                context.Out.Write(TrendReport.Check(PathOf(parse, file, context)));
                return ExitCodes.Ok;
            });
    }

    private static Option<string?> FileOption() =>
        Values.Text("--file", "FILE", $"The file. [default: {Usual}]");

    private static string PathOf(ParseResult parse, Option<string?> file, CliContext context) =>
        Path.GetFullPath(parse.GetValue(file) ?? Usual, context.Folder);
}
