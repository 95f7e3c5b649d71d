using Testbed.Clients.Urls;
using Testbed.Evaluation;
using Testbed.Harness.Options;
using Testbed.Harness.Series.Rounds;
using Testbed.Harness.Stores;
using Testbed.Judging;

namespace Testbed.Harness.Series.Comparing;

/// <summary>The options that only <c>compare</c> has.</summary>
internal static class CompareFlags
{
    public static readonly Flag<IReadOnlyList<SystemDescription>> Systems = new(
        "--strategies",
        Forms.Store.List("A,B,...") with
        {
            Words =
            [
                .. from one in Forms.StoreNames
                   from other in Forms.StoreNames
                   orderby one == other
                   select $"{one},{other}",
            ],
        },
        "Runs these stores in turn, and compares each with the first. With "
        + "--node-programs or --vary one is enough.")
    { Alias = "--systems", Default = [KnownSystems.Default] };

    public static readonly Flag<IReadOnlyList<Variant>> Sides = new(
        "--side",
        new ValueForm<Variant>(
            "STORE [OPTION=VALUE ...]",
            (text, directory) => Variant.Read(MainOptionOf(text), text, directory),
            side => [side.Text]).Many(),
        "Another store to compare, by name or URL, with its own options, such as \"ecc code=5,1\"; repeatable.")
    { Default = [] };

    public static readonly Flag<IReadOnlyList<Variation>> Vary = new(
        "--vary", new ValueForm<Variation>("OPTION=A,B,...", Variation.Read, each => [each.ToString()]).Many(),
        "Sweeps an option of run or a client setting for every store, such as kill=0,1,2 or client.write_concern=1,majority; at most two options. Use ; between values that "
        + "contain commas.")
    { Default = [] };

    public static readonly Flag<IReadOnlyList<string>> Programs = new(
        "--node-programs",
        Forms.ExistingFile("").List("A,B") with
        {
            Read = (text, directory) => text.Split(',').Length == 2
                ? Forms.ExistingFile("").List("").Read(text, directory)
                : throw Forms.Wrong(text, "is not two comma-separated paths"),
        },
        "Runs these two builds of the node program, interleaved.")
    { Default = [] };

    public static readonly Flag<IReadOnlyList<string>> ImageTags = new(
        "--image-tags", ImageChoice.Form.List("A,B"), "Runs these versions of one store's image in Docker, such as 16,17.")
    { Default = [] };

    public static readonly Flag<int> Repeat = new(
        "--repeat", Forms.Number(1, 100),
        "Full runs per store, instead of short rounds; use 4 for verdicts. Sweeps default to 1.")
    { Default = 1, DefaultText = "until decided" };

    public static readonly Flag<long> Budget = new(
        "--budget", Forms.Duration(), "Time limit for the rounds, even if the result is inconclusive.")
    { Default = 180_000_000_000, DefaultText = "3m; 4m50s for each workload of a list" };

    public static readonly Flag<long> Soak = new(
        "--soak", SoakPlan.Form,
        "Length of a round of continuous load, which verifies the short rounds and measures resources; 0s skips it.")
    { DefaultText = "6s; 30s with --fail-on; --duration overrides both" };

    public static readonly Flag<IReadOnlyList<FailRule>> FailOn = new(
        "--fail-on", Forms.Of("RULE", Rule).Many(),
        "Change that gives exit code 1, or 3 if it is not ruled out, such as \"read-p99>+20%\" or "
        + $"\"goodput<-5%\"; metrics are {string.Join(", ", MetricOptions.Deciding)}, those of "
        + $"compare.csv and --limit, and the checks {MetricOptions.ListOf(GateChecks.OfRules)}; repeatable.")
    { AddsUp = true, Default = [] };

    public static readonly Flag<bool> Force =
        new("--force", Forms.Switch, "Compares even across durability levels, node builds or workloads.");

    public static readonly Flag<IReadOnlyList<long>> Sizes = new(
        Flags.ValueSize.Name, Forms.Sizes(Flags.MaxValueBytes, Variation.MaxValues),
        "Size of a record's value [default: 1KiB]. A list is shorthand for --vary, charted "
        + $"against what the design predicts; with {Sweep.Defaults} by default.")
    { Default = [], Section = Flags.OfWorkload };

    /// <summary>The option of a run, with the help that describes a list.</summary>
    public static readonly Flag<string> Workloads = Flags.Workload with
    {
        Help = "Workload, as for run. A list such as a,b compares the stores on each, with their peak throughput, "
            + "and writes one report.",
    };

    public static Flag[] All => [Systems, Sides, Vary, Programs, ImageTags, Repeat, Budget, Soak, FailOn, Force];

    private static VariedOption MainOptionOf(string side) =>
        new(StoreUrl.IsConnectionString(side.Trim().Split(' ')[0]) ? Flags.Nodes : Flags.Strategy);

    private static FailRule Rule(string text)
    {
        var rule = FailRule.Parse(text)
            ?? throw Forms.Wrong(text, "is not a metric with a change such as read-p99>+20% or goodput<-5%");
        var direction = MetricOptions.DirectionOf(rule) ?? throw new FormatException(
            $"there is no metric '{rule.Metric}'; the main ones are {string.Join(", ", MetricOptions.Deciding)}");

        // A rule that fails on an improvement needs an explicit sign, and is never allowed for a gate check.
        var limitsImprovement = rule.IsRise != (direction == Direction.LowerIsBetter);
        var isUnsigned = rule.IsRise && !text.Contains('+', StringComparison.Ordinal);
        if (limitsImprovement && (isUnsigned || GateChecks.Names.Contains(MetricOptions.MainName(rule.Metric))))
        {
            var meant = rule with { IsRise = !rule.IsRise, Change = -rule.Change };
            throw Forms.Wrong(text, $"is an improvement; write {meant}");
        }

        return rule.Metric == GateChecks.SoakCatchUp ? rule with { Metric = GateChecks.Recovery } : rule;
    }
}
