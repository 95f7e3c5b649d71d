using CsvHelper;
using Testbed.Evaluation;

namespace Testbed.Benchmarks.Study;

/// <summary>What the 95 % interval of a ratio shows.</summary>
internal enum Relation
{
    Inconclusive,
    Lower,
    Higher,

    /// <summary>Equal within a tenth.</summary>
    Equal,
}

internal enum Winner
{
    None,
    Ecc,
    Raft,
}

/// <summary>A row of <c>ratios.csv</c>: one metric of two sides in one cell.</summary>
/// <param name="Sides">The candidate over the baseline, such as <c>ecc/raft</c>.</param>
/// <param name="Candidate">The geometric mean, like the next two values, so that they agree.</param>
/// <param name="Low">Null, like <paramref name="High"/>, where the pairs are too few for an interval.</param>
[CsvRecord]
internal sealed partial record RatioRow(
    [CsvColumn("cell")] string Cell,
    [CsvColumn("metric")] string Metric,
    [CsvColumn("sides")] string Sides,
    [CsvColumn("pairs")] int Pairs,
    [CsvColumn("candidate")] double Candidate,
    [CsvColumn("baseline")] double Baseline,
    [CsvColumn("ratio")] double Ratio,
    [CsvColumn("ratio_low")] double? Low,
    [CsvColumn("ratio_high")] double? High)
{
    public const string MainSides = "ecc/raft";
    public const double EqualWithin = 0.1;

    /// <summary>A difference that is significant but within a tenth counts as equality.</summary>
    [CsvIgnore]
    public Relation Relation => this switch
    {
        { Low: >= 1 - EqualWithin, High: <= 1 + EqualWithin } => Relation.Equal,
        { High: < 1 } => Relation.Lower,
        { Low: > 1 } => Relation.Higher,
        _ => Relation.Inconclusive,
    };

    /// <summary>The factor by which the candidate, which is always a kind of ECC, is better.</summary>
    [CsvIgnore]
    public double AdvantageOfEcc => Metric == Metrics.Goodput ? Ratio : 1 / Ratio;

    [CsvIgnore]
    public Winner Winner => Relation switch
    {
        Relation.Inconclusive or Relation.Equal => Winner.None,
        _ => AdvantageOfEcc > 1 ? Winner.Ecc : Winner.Raft,
    };
}

/// <summary>A row of <c>runs.csv</c>: how one run was made, and the verdict on its history.</summary>
/// <param name="IsUsed">True if the ratios include the run's pair.</param>
/// <param name="LoadAfterCatchUp">Seconds from the last catch-up to the end of the load; null without kills.</param>
[CsvRecord]
internal sealed partial record StudyRunRow(
    [CsvColumn("cell")] string Cell,
    [CsvColumn("pair")] int Pair,
    [CsvColumn("side")] string Side,
    [CsvColumn("started_utc")] string StartedUtc,
    [CsvColumn("seed")] long Seed,
    [CsvColumn("used")] bool IsUsed,
    [CsvColumn("disturbed")] bool IsDisturbed,
    [CsvColumn("stolen_cpus")] double? StolenCpus,
    [CsvColumn("operations")] long Operations,
    [CsvColumn("not_ok")] long NotOk,
    [CsvColumn("load_after_catch_up_s")] double? LoadAfterCatchUp,
    [CsvColumn("verdict")] string Verdict);
