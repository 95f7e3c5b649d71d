using Testbed.Harness.Options;

namespace Testbed.Harness.Series.Comparing;

/// <summary>Turns a list of workloads into a variation, which has a comparison for each of them.</summary>
internal static class WorkloadList
{
    /// <summary>The default budget of each workload. Two of them and their report take under ten minutes.</summary>
    public const long BudgetNanos = 290_000_000_000;

    /// <summary>The number of whole runs if rounds are not possible: the fewest that give an interval.</summary>
    private const int Repeat = 3;

    /// <summary>Returns true if <c>--workload</c> is a list, and not a file with a comma in its name.</summary>
    public static bool IsIn(RunSpec spec, string directory) =>
        spec.Get(Flags.Workload) is var text && text.Contains(',') && !File.Exists(Path.Combine(directory, text));

    /// <summary>Replaces the list with a variation, and adds the defaults.</summary>
    public static RunSpec Expand(RunSpec spec, string directory, bool isInRounds)
    {
        UsageException.ThrowIf(
            spec.Has(CompareFlags.FailOn), "--fail-on needs a single --workload", CompareFlags.FailOn, Flags.Workload);

        Variation workloads;
        try
        {
            workloads = Variation.Read("workload=" + spec.Get(Flags.Workload), directory);
        }
        catch (FormatException)
        {
            throw new UsageException(
                $"--workload: a list needs 2 to {Variation.MaxValues} distinct workloads, such as a,b", Flags.Workload);
        }

        var defaults = RunSpec.Empty.With(Flags.Warmup, 2_000_000_000).With(Flags.Duration, 12_000_000_000);
        defaults = isInRounds ? defaults : defaults.With(CompareFlags.Repeat, Repeat);
        IReadOnlyList<Variation> all = [workloads, .. spec.Get(CompareFlags.Vary)];
        return spec.Without(Flags.Workload).With(CompareFlags.Vary, all).Over(defaults.AsDefaults());
    }
}
