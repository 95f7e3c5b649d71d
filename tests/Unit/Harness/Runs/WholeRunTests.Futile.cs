using Testbed.Client;
using Testbed.Harness.Runs.Steps;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Runs that cannot work end soon, however long they were meant to be.</summary>
public sealed partial class WholeRunTests
{
    [Fact]
    public void Values_that_all_come_back_changed_point_to_the_description_and_are_shown()
    {
        GarbleBeforeReads(FirstRecords.Count);

        var cause = RunInVain(Options);

        Assert.Equal((CauseKind.RecordsNotReadBack, Blame.Test), (cause.Kind, cause.Blame));
        Assert.Matches("written as 'base64:VEJW.*came back as '\"quoted\"'.*description", cause.Detail);
        Assert.Equal(FirstRecords.Count, _store.Data.Records.Count);
    }

    [Fact]
    public void A_first_record_that_is_corrupt_beside_whole_ones_is_held_against_the_store()
    {
        GarbleBeforeReads(1);

        Assert.Equal(CauseKind.CorruptRead, RunInVain(Options).Kind);
    }

    [Fact]
    public void Reads_that_find_none_of_the_first_records_point_to_the_description()
    {
        _store.Data.Script = operation => operation.IsRead ? Outcome.NotFound : null;

        Assert.Equal(CauseKind.RecordsNotReadBack, RunInVain(Options).Kind);
    }

    [Fact]
    public void Loading_ends_at_the_first_record_that_is_given_up_although_others_succeed()
    {
        var puts = 0;
        _store.Data.Script = operation => !operation.IsRead && ++puts > 10 && puts % 50 != 0 ? Outcome.Failed : null;

        Assert.Equal(CauseKind.RecordsNotLoaded, RunInVain(Options with { Records = 100_000 }).Kind);
    }

    [Fact]
    public void Writes_that_fail_slowly_end_the_loading_with_the_error_of_the_store()
    {
        _store.Millis = operation => operation.IsRead ? 1 : 5000;
        After(PhaseNames.Load, 100, () => _host.Crash(0));

        var summary = Run(Options with { Spec = Options.Spec.WithOption("--timeout", "5s") }).Summary;

        Assert.EndsWith("n0 does not serve", summary.Causes[0].Detail, StringComparison.Ordinal);
        Assert.InRange(_time.Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(30));
    }

    [Fact]
    public void A_kind_of_operation_that_always_fails_ends_a_long_load()
    {
        var puts = 0;
        _store.Data.Script = operation => !operation.IsRead && ++puts > Records ? Outcome.Failed : null;

        var cause = RunInVain(Options);

        Assert.Equal((CauseKind.NeverSucceeded, "update"), (cause.Kind, cause.Operation));
        Assert.Contains("lower --rate", cause.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_cluster_that_has_ended_before_any_fault_ends_a_long_load()
    {
        After(PhaseNames.WarmUp, 500, () => _host.Crash(0));

        Assert.Equal(CauseKind.NodeEnded, RunInVain(Options with { Nodes = 1 }).Kind);
    }

    [Fact]
    public void A_cluster_that_has_ended_before_any_fault_is_not_asked_for_its_keys()
    {
        After(PhaseNames.WarmUp, 1500, () => _host.Crash(0));

        var summary = Run(Options with { Nodes = 1, DurationNanos = Second }).Summary;

        Assert.Equal(CauseKind.NodeEnded, summary.Causes[0].Kind);
        Assert.Null(summary.ReadBack);
    }

    private void GarbleBeforeReads(int records) => _store.Data.Script = operation =>
    {
        foreach (var key in _store.Data.Records.Keys.Take(operation.Kind == RequestKind.Get ? records : 0).ToList())
        {
            _store.Data.Records[key] = "\"quoted\""u8.ToArray();
        }

        return null;
    };

    private Cause RunInVain(TestRun options)
    {
        var summary = Run(options with { RatePerSecond = 10, DurationNanos = 300 * Second }).Summary;
        Assert.InRange(_time.Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(30));
        return summary.Causes[0];
    }
}
