using Testbed.Client;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs.EarlyStops;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>What a run takes of its machine, and leaves in its store.</summary>
public sealed partial class WholeRunTests
{
    private const long Gibibyte = 1L << 30;

    [Theory]
    [InlineData("a", false, 100, "of disk space in")]
    [InlineData("append", false, 1000, "transactions takes about")]
    [InlineData("set", true, 1000, "omit --fail-fast")]
    public void A_night_that_cannot_fit_is_refused_before_the_start(
        string workload, bool failFast, int disk, string why)
    {
        var (summary, _) = Run(Options with
        {
            Workload = workload, FailFast = failFast, RatePerSecond = 100_000, DurationNanos = 12 * 3600 * Second,
            RoomOf = _ => new MachineCapacity(16 * Gibibyte, disk * Gibibyte),
        });

        Assert.Equal((VerdictKind.Void, ExitCodes.Void, false), Ending(summary));
        Assert.Contains(why, summary.VerdictReason, StringComparison.Ordinal);
        Assert.Empty(_store.Data.Submitted);
    }

    [Theory]
    [InlineData(1, 256, null)]
    [InlineData(64, 256, "need about 426 open files, but the limit is 256; raise it: ulimit -n 512")]
    [InlineData(64, 512, null)]
    public void Too_few_open_files_are_refused_before_the_start(int connections, int limit, string? why)
    {
        var (summary, _) = Run(Options with
        {
            Spec = Options.Spec.With(Flags.Connections, connections),
            RoomOf = _ => new MachineCapacity(16 * Gibibyte, null) { OpenFiles = limit },
        });

        Assert.Equal(why is null ? VerdictKind.Valid : VerdictKind.Void, summary.Verdict);
        Assert.EndsWith(why ?? "", summary.VerdictReason, StringComparison.Ordinal);
        Assert.Equal(why is not null, _store.Data.Submitted.Count == 0);
    }

    [Theory]
    [InlineData("kill:n1@1s for 6s", VerdictKind.Valid)]
    [InlineData("kill:n1@6s for 1s", VerdictKind.Void)]
    public void A_filling_disk_ends_the_load_and_the_run_passes_only_if_its_faults_came(
        string fault, VerdictKind verdict)
    {
        var free = Gibibyte;
        After(PhaseNames.WarmUp, 4000, () => free = 1 << 20);
        var (summary, _) = Run(With(fault) with { RoomOf = _ => new MachineCapacity(Gibibyte, free) });

        Assert.Equal((verdict, true), (summary.Verdict, summary.Complete));
        Assert.InRange(summary.MeasuredNs, 3 * Second, 4 * Second);
        Assert.Contains(summary.Causes, cause => cause.Kind == CauseKind.EndedEarly);
        Assert.NotEqual(ExitCodes.Ok, summary.ExitCode);
        Assert.NotEqual(Look.Good, RunStatus.Of(summary).Look);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_guest_deletes_its_records_and_no_others_also_after_Ctrl_C(bool isInterrupted)
    {
        _store.Data.Records["user1"] = [1];
        if (isInterrupted)
        {
            After(PhaseNames.WarmUp, 500, _ctrlC.Cancel);
        }

        var (summary, _) = Run(AsGuest(cleansUp: true));

        Assert.Equal(isInterrupted ? VerdictKind.Unchecked : VerdictKind.Valid, summary.Verdict);
        Assert.Equal(["user1"], _store.Data.Records.Keys);
    }

    [Theory]
    [InlineData(false, Outcome.Failed, "the run leaves at most")]
    [InlineData(true, Outcome.Failed, "could not delete up to")]
    [InlineData(true, Outcome.NotFound, "could not delete up to")]
    [InlineData(true, Outcome.Ok, "could not delete up to")]
    public void A_guest_names_the_prefix_of_the_records_that_stay(bool cleansUp, Outcome ofDelete, string words)
    {
        _store.Data.Script = operation => operation.Kind == RequestKind.Delete ? ofDelete : null;
        var (summary, directory) = Run(AsGuest(cleansUp));

        var prefix = directory.ReadManifest().Options["key_prefix"];
        var note = Assert.Single(summary.Notes, note => note.Contains($"'{prefix}'", StringComparison.Ordinal));
        Assert.Contains($"{words} {_store.Data.Records.Count} ", note, StringComparison.Ordinal);
    }

    [Fact]
    public void A_log_is_named_if_it_is_larger_than_the_free_space()
    {
        using var logs = new Results.ScratchDirectory();
        File.WriteAllText(logs.In("n0.log"), "started");
        File.WriteAllBytes(logs.In("n1.log"), new byte[2 << 20]);

        var warning = Assert.Single(CapacityWatch.WarningsOfLogs(logs.FullPath, new MachineCapacity(Gibibyte, 0)));

        Assert.Contains("n1.log", warning, StringComparison.Ordinal);
        Assert.Empty(CapacityWatch.WarningsOfLogs(logs.FullPath, new MachineCapacity(Gibibyte, Gibibyte)));
    }

    [Fact]
    public async Task A_clean_up_by_a_client_that_cannot_delete_is_warned_of_before_the_run()
    {
        _store.LacksDelete = true;

        var prepared = await RunPlanner.PlanAsync(AsGuest(cleansUp: true), TestContext.Current.CancellationToken);

        Assert.Contains(prepared.Notes, note => note.Contains("client.delete", StringComparison.Ordinal));
    }

    private TestRun AsGuest(bool cleansUp)
    {
        _store.OutlivesRuns = true;
        return Options with { Spec = cleansUp ? Options.Spec : Options.Spec.With(Flags.CleanUp, false), Workload = "set" };
    }
}
