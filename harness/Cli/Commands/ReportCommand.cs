using System.CommandLine;
using Testbed.Evaluation;
using Testbed.Harness.Cli.Sources;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Reports;
using Testbed.Reports.Png;
using Testbed.Reports.Runs;
using Testbed.Results;

namespace Testbed.Harness.Cli.Commands;

/// <summary><c>report</c>: regenerates the report of a finished run, or prints its summary.</summary>
internal static class ReportCommand
{
    public static CliCommand Create(CliContext context)
    {
        var directory = new Argument<string>("run") { HelpName = "RUN", Description = $"The run to report on. Accepts {RunChoice.Forms}, or a sweep's directory." };
        return new CliCommand(
            "report",
            "Regenerates a run's HTML report and charts from its directory. If an output format is specified, writes only that format.",
            "harness report latest", "harness report results/runs/latest",
            "harness report latest --markdown > summary.md")
            .With(directory).With(Flags.OfSummary).Does((parse, _) =>
            {
                var path = RunChoice.Resolve(parse.GetRequiredValue(directory), context);
                var spec = OptionSources.Read(parse, context);
                if (spec.Values.Count == 0 && ComparisonReport.Rewrite(path, new PngRenderer()) is { } sweep)
                {
                    context.Out.WriteLine(string.Join(context.Out.NewLine, sweep.Files));
                    return ExitCodes.Ok;
                }

                var run = RunDirectory.Open(path);
                if (spec.Values.Count > 0)
                {
                    OutputOptions.Check(spec);
                    Print(RunData.Load(run.FullPath), new OutputSettings(spec), context);
                    return ExitCodes.Ok;
                }

                foreach (var file in RunReport.Write(run.FullPath, new PngRenderer()))
                {
                    context.Out.WriteLine(file);
                }

                return ExitCodes.Ok;
            });
    }

    private static void Print(RunData run, OutputSettings output, CliContext context)
    {
        if (output.Form != SummaryForm.Text)
        {
            context.Out.Write(SummaryForms.Render(run, output.Form));
        }

        if (output.JUnitPath is { } path)
        {
            SummaryForms.WriteJUnit(run, path);
        }
    }
}
