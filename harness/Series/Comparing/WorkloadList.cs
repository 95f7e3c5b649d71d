using Testbed.Faults;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Series.Comparing;

/// <summary>
/// Turns a list of workloads into a sweep for a report. Its runs are short and repeated, so that the figures have
/// intervals. The role of a killed node can decide which store wins, so a store with a primary runs once for each role.
/// </summary>
internal static class WorkloadList
{
    public const string Defaults = "3 runs each, a 2s warm-up and a 12s measurement";

    private static readonly Flag[] OfPlainKills = [Flags.Kill, Flags.KillAt, Flags.RestartAt, Flags.NoRestart];

    /// <summary>Returns true if <c>--workload</c> is a list, and not a file with a comma in its name.</summary>
    public static bool IsIn(RunSpec spec, string directory) =>
        spec.Get(Flags.Workload) is var text && text.Contains(',') && !File.Exists(Path.Combine(directory, text));

    /// <summary>Replaces the list with a variation, and adds the defaults.</summary>
    public static RunSpec Expand(RunSpec spec, string directory)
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

        var defaults = RunSpec.Empty
            .With(CompareFlags.Repeat, 3)
            .With(Flags.Warmup, 2_000_000_000)
            .With(Flags.Duration, 12_000_000_000)
            .AsDefaults();
        IReadOnlyList<Variation> all = [workloads, .. spec.Get(CompareFlags.Vary)];
        return spec.Without(Flags.Workload).With(CompareFlags.Vary, all).Over(defaults);
    }

    /// <summary>
    /// Returns true if every run has the same plain <c>--kill N</c>, and no option says whom it hits.
    /// </summary>
    public static bool LeavesRolesOpen(RunSpec spec, List<Variation> variations, List<Variant> variants) =>
        spec.Get(Flags.Kill) > 0 && !spec.Has(CompareFlags.Programs) && !spec.Get(Flags.AllowOutage)
        && !Flags.Schedule.Except(OfPlainKills).Any(spec.IsExplicit)
        && !variants.Exists(variant => Flags.Schedule.Any(variant.Spec.Has))
        && !variations.SelectMany(variation => variation.Values).Any(value => value.Spec.Has(Flags.Strategy));

    /// <summary>Returns a side for each role, or the side itself if its store has no single primary.</summary>
    public static IEnumerable<Variant> ByRole(Variant side, SystemDescription system, int kills)
    {
        if (system.Facts is not { HasLeader: true, IsSharded: false })
        {
            return [side];
        }

        return [Killing("primary", "primary"), Killing("replica", kills == 1 ? "replica" : "replicas")];

        Variant Killing(string role, string words) =>
            side with { Spec = side.Spec.With(Flags.KillRole, role), Suffix = $" ({words} killed)" };
    }

    /// <summary>
    /// Makes only the last kill hit the primary, so that a run has one failover. Replicas go first, because they can be
    /// identified only while there is a primary.
    /// </summary>
    public static RunRequest WithOneFailover(RunRequest run)
    {
        if (run.Faults.Request is not { Kill: > 1, KillRole: "primary" })
        {
            return run;
        }

        var plan = run.CompileFaults();
        var waiting = SlowFailover.Resolve(run.Faults, run.KnownStore!, plan)?.Change?.Invoke(run.Spec) ?? run.Spec;
        var replicas = plan.Faults.SkipLast(1).Select(kill => kill with { Target = FaultTarget.Follower });
        var spec = run.Spec.WithFaults([.. replicas.Append(plan.Faults[^1]).Select(FaultText.Of)]);
        return run.With(spec.With(Flags.FailoverWait, waiting.Find(Flags.FailoverWait)));
    }
}
