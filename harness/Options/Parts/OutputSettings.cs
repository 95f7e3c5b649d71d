using Testbed.Reports.Runs;

namespace Testbed.Harness.Options.Parts;

/// <summary>The options that say where a run's results go, and how they are shown.</summary>
/// <param name="typed">The command line, or null if another command started the run.</param>
/// <param name="defaultRoot">The results directory to use if the spec has none.</param>
internal sealed class OutputSettings(RunSpec spec, IReadOnlyList<string>? typed = null, string defaultRoot = "")
{
    /// <summary>The command line, or <see cref="Arguments"/> if another command started the run.</summary>
    public IReadOnlyList<string> Argv => typed ?? Arguments;

    /// <summary>
    /// The arguments that reproduce the run, independently of config files and environment variables.
    /// </summary>
    public IReadOnlyList<string> Arguments =>
        typed is ["run", ..] && spec.Places.Count == 0 ? typed : ["run", .. spec.OfRun.Arguments];

    public string ResultsRoot => spec.Get(Flags.Results) ?? defaultRoot;

    public IReadOnlyList<string> Labels => spec.Get(Flags.Label);

    /// <summary>True if the HTML report and the charts are written.</summary>
    public bool Report => !spec.Get(Flags.NoReport);

    public bool Quiet => spec.Get(Flags.Quiet);

    public bool Verbose => spec.Get(Flags.Verbose);

    public SummaryForm Form => spec.Get(Flags.Json) ? SummaryForm.Json
        : spec.Get(Flags.Markdown) ? SummaryForm.Markdown : SummaryForm.Text;

    public string? JUnitPath => spec.Get(Flags.JUnit);
}
