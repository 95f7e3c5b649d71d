using System.CommandLine;
using Testbed.Harness.Machine.Usage;
using Testbed.Reports;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>trend</c>: tracks metrics across commits.</summary>
internal static class TrendCommand
{
    private const string DefaultFile = "trend.csv";

    public static CliCommand Create(CliContext context) => new CliCommand(
        "trend", "Tracks the metrics of runs across commits, in a file that Apache Otava can also read.",
        "harness trend add", "harness trend check").With(Add(context), Check(context));

    private static CliCommand Add(CliContext context)
    {
        var run = new Argument<string>("run")
        {
            HelpName = "RUN",
            Arity = ArgumentArity.ZeroOrOne,
            DefaultValueFactory = _ => "latest",
            Description = "The run to add. Accepts " + RunChoice.Forms + " [default: latest].",
        };
        var file = FileOption();
        var commit = Values.Text(
            "--commit", "NAME", "The commit or version of the store. [default: the one that the run recorded]");
        return new CliCommand(
            "add", "Adds the main metrics of a successful run to the trend file.", "harness trend add",
            "harness trend add latest --file ecc.csv").With(run).With(file).With(commit).Does((parse, _) =>
            {
                context.Out.WriteLine(TrendReport.Add(
                    PathOf(parse, file, context), RunChoice.Resolve(parse.GetValue(run)!, context),
                    parse.GetValue(commit)));
                return ExitCodes.Ok;
            });
    }

    private static CliCommand Check(CliContext context)
    {
        var file = FileOption();
        return new CliCommand(
            "check", "Shows change points, which are lasting shifts in a metric. Never fails a build.", "harness trend check")
            .With(file).Does((parse, _) =>
            {
                context.Out.Write(TrendReport.Check(PathOf(parse, file, context)));
                return ExitCodes.Ok;
            });
    }

    private static Option<string?> FileOption() =>
        Values.Text("--file", "FILE", $"The trend file. [default: {DefaultFile}]");

    private static string PathOf(ParseResult parse, Option<string?> file, CliContext context) =>
        Path.GetFullPath(parse.GetValue(file) ?? DefaultFile, context.DirectoryPath);
}
