using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Runs.Measurements;
using Testbed.Results;

namespace Testbed.Tests.Unit.Runs;

/// <summary>Whose the machine's CPU time was, whether that disturbed a run, and who was its limit.</summary>
public sealed class CpuTests
{
    private const long Second = 1_000_000_000;
    private const int Self = 10;

    [Theory]
    [InlineData(2, 0.6, 0.05, 0.02, false)]
    [InlineData(2, 1.85, 0.15, 0, false)]
    [InlineData(2, 0.6, 1, 0, true)]
    [InlineData(2, 0.1, 0.6, 0, false)]
    [InlineData(2, 0.6, 0, 0.5, true)]
    [InlineData(2, 0.6, null, 0.5, true)]
    [InlineData(2, 1.9, null, 0, false)]
    [InlineData(64, 2, 30.0, 0, false)]
    [InlineData(64, 2, 60.0, 0, true)]
    [InlineData(64, 62, 2.0, 0, false)]
    [InlineData(64, 30, 0.0, 1, false)]
    public void A_window_is_disturbed_where_others_take_CPUs_that_are_short(
        double cpus, double run, object? others, double stolen, bool isDisturbed)
    {
        double? other = others is null ? null : Convert.ToDouble(others, null);
        Assert.Equal(isDisturbed, DisturbanceRule.IsDisturbed(
            new CpuRow(Second, Second, cpus, run, other, stolen, cpus - run - (other ?? 0) - stolen)));
    }

    [Fact]
    public void Disturbed_windows_in_a_row_are_one_span_and_those_outside_the_measured_time_none()
    {
        double[] others = [1.5, 0, 1, 1.5, 0, 1.5, 1.5];
        var rows = others.Select((other, i) => new CpuRow((i + 1) * Second, Second, 2, 0.5, other, 0, 1.5 - other));

        var found = DisturbanceRule.Of(rows, Second, 6 * Second)!;

        Assert.Equal([new(2 * Second, 4 * Second, 1.25, 0), new(5 * Second, 6 * Second, 1.5, 0)], found.Spans);
        Assert.Equal(0.8, found.OtherCpus);
        Assert.Null(DisturbanceRule.Of(rows, 8 * Second, 9 * Second));
    }

    [Fact]
    public void Interrupts_and_a_scattering_sample_are_no_other_program()
    {
        Assert.Equal(0, Window(run: 1, new MachineCpu(2, Programs: 1, Interrupts: 0.6, Idle: 0.4, 0)).OtherCpus);
        Assert.Equal(0, Window(run: 1, new MachineCpu(2, Programs: 1.5, Interrupts: 0, Idle: 1, 0)).OtherCpus);
        Assert.Equal(0, Window(run: 1, new MachineCpu(2, Programs: 1, Interrupts: 0, Idle: 0.5, 0)).OtherCpus);
        Assert.Equal(0.5, Window(run: 1, new MachineCpu(2, Programs: 1.5, Interrupts: 0, Idle: 0.5, 0)).OtherCpus);
        Assert.Null(Window(run: null, new MachineCpu(2, Programs: 1.5, Interrupts: 0, Idle: 0.5, 0)).OtherCpus);
    }

    [Fact]
    public void Under_a_quota_only_programs_of_the_same_control_group_are_in_the_way()
    {
        var host = new MachineCpu(64, Programs: 20, 0, Idle: 44, 0);

        Assert.Equal(new(Second, Second, 2, 0.5, 0, 0, 1.5), Window(0.5, host with { Quota = (2, 0.5) }));
        Assert.Equal(new(Second, Second, 2, 0.5, 1.5, 0, 0), Window(0.5, host with { Quota = (2, 2) }));
    }

    [Theory]
    [InlineData("0::/a/b", "/sys/fs/cgroup/a/cpu.max", "150000 100000\n", 1.5)]
    [InlineData("0::/a/b", "/sys/fs/cgroup/a/cpu.max", "max 100000\n", null)]
    [InlineData("2:cpu,cpuacct:/docker/c", "/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000\n", 0.5)]
    [InlineData("2:cpu,cpuacct:/", "/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n", null)]
    public void Only_the_allowed_CPUs_are_read_with_the_limit_of_a_group_above(
        string group, string file, string limit, double? cpus)
    {
        var files = new Dictionary<string, string>
        {
            ["/proc/self/status"] = "Name:\tharness\nCpus_allowed_list:\t0,2-3\n",
            ["/proc/self/cgroup"] = group + "\n",
            ["/proc/stat"] = "cpu  9 9 9 9 9 9 9 9 0 0\n"
                + string.Concat(Enumerable.Range(0, 4).Select(n => $"cpu{n} 100 200 300 400 500 600 700 800 0 0\n")),
            ["/sys/fs/cgroup/a/cpu.stat"] = "usage_usec 7000000\nuser_usec 1\n",
            ["/sys/fs/cgroup/cpu/cpu.cfs_period_us"] = "100000\n",
            ["/sys/fs/cgroup/cpuacct/cpuacct.usage"] = "7000000000\n",
            [file] = limit,
        };
        var read = MachineCpu.Reader(path => files.GetValueOrDefault(path, ""));

        Assert.Equal(new MachineCpu(3, 18, 39, 27, 24) { Quota = cpus is { } quota ? (quota, 7) : null }, read());
        files["/sys/fs/cgroup/a/cpu.stat"] += "nr_throttled 4\n";
        files["/sys/fs/cgroup/cpu/cpu.stat"] = "nr_periods 9\nnr_throttled 4\n";
        Assert.Equal(cpus is null ? 0 : 4, read()!.ThrottledPeriods);
        files["/proc/stat"] = "cpu0 0 0 0 0 0 0 0 0 0 0\n";
        Assert.Null(read());
        Assert.Null(MachineCpu.Reader(_ => "")());
    }

    [Theory]
    [InlineData(0.5, "the nodes used 0.4 of 0.5 CPUs")]
    [InlineData(2, "a CPU quota throttled the run")]
    public void Late_load_under_a_quota_is_explained_by_the_quota(double quota, string why)
    {
        var usage = new CpuUsage(quota, Nodes: 0.4, Generator: 0.1)
        {
            Disturbance = new DisturbanceMetrics(quota, 0, 0, []) { ThrottledPeriods = 3 },
        };

        Assert.EndsWith(why, usage.WhyLate("etcd"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_time_of_a_node_counts_once_through_its_kill_and_its_restart_as_a_daemon()
    {
        HashSet<int> nodes = [20];
        var ledger = new CpuLedger(Self, stat => nodes.Contains(stat.Pid) ? ProcessRole.Store : null);
        var stranger = Process(5, parent: 1, own: 900);

        Look(ledger, stranger, Process(Self, 1, 50), Process(20, Self, 100), Process(21, 20, 30));
        Look(ledger, stranger, Process(Self, 1, 60), Process(20, Self, 120), Process(21, 20, 40));
        Assert.Equal(160, ledger.Ticks(ProcessRole.Store));

        // The harness inherits the parent's 125; the child is taken to have gone on as before.
        Look(ledger, stranger, Process(Self, 1, 70, children: 125), Process(30, 1, 8));
        Assert.Equal(175, ledger.Ticks(ProcessRole.Store));

        nodes.Add(30);
        Look(ledger, stranger, Process(Self, 1, 80, children: 125), Process(30, 1, 8));
        Look(ledger, stranger, Process(Self, 1, 90, children: 125), Process(30, 1, 20));
        Assert.Equal((195, 0), (ledger.Ticks(ProcessRole.Store)!.Value, ledger.Ticks(ProcessRole.Generator)!.Value));
    }

    [Fact]
    public void A_client_program_and_its_children_are_the_generator_and_unseen_nodes_are_not_guessed()
    {
        var ledger = new CpuLedger(Self, _ => null);

        Look(ledger, Process(Self, 1, 50), Process(20, Self, 10), Process(21, 20, 5));
        Look(ledger, Process(Self, 1, 60), Process(20, Self, 30, children: 12));

        Assert.Equal(42, ledger.Ticks(ProcessRole.Generator));
        Assert.Null(ledger.Ticks(ProcessRole.LinkProxy));
        Assert.False(ledger.SawStore);
    }

    /// <summary>No clients: an open loop.</summary>
    [Theory]
    [InlineData(64, 0, 2, 0.6, 0.6, 1.1, "was")]
    [InlineData(64, 0, 2, 1.4, 0.4, 0.5, null)]
    [InlineData(64, 0, 2, 0.95, 0.95, 1.0, null)]
    [InlineData(64, 0, 16, 2.5, 0.5, 1.0, "may have been")]
    [InlineData(64, 0, 16, null, 0, 1.0, "may have been")]
    [InlineData(64, 0, 16, 0.1, 0.1, 0.3, null)]
    [InlineData(1, 0, 16, null, 0, 0.7, "may have been")]
    [InlineData(1, 0, 16, null, 0, 0.3, null)]
    [InlineData(1, 0, 16, 0.3, 0.3, 0.7, "was")]
    [InlineData(0, 1, 2, 0.6, 0.6, 1.1, null)]
    [InlineData(0, 60, 2, 0.6, 0.6, 1.1, "was")]
    [InlineData(0, 60, 2, 0.2, 0.2, 0.3, null)]
    public void The_generator_is_named_as_the_limit_where_it_was_busy_and_the_store_was_not(
        int clients, int lagMillis, int cpus, double? nodes, double busiest, double generator, string? certainty)
    {
        var options = new TestRun { MaxLagNanos = 10 * Second };
        options = clients == 0 ? options : options with { RatePerSecond = null, Clients = clients };
        var usage = new CpuUsage(cpus, nodes, generator) { BusiestNode = busiest };

        var warning = usage.Warning(options.Resolve().Load, options, lagMillis * 1_000_000L);

        Assert.Equal(certainty, warning?.Split(", ")[2].Split(" the bottleneck")[0]);
    }

    [Fact]
    public void On_a_busy_machine_a_generator_that_takes_most_of_the_rest_may_be_the_limit_of_a_closed_loop()
    {
        var usage = new CpuUsage(2, 0.03, 0.34) { Disturbance = new(2, 1.6, 0, [new(0, Second, 1.6, 0)]) };

        var closed = new TestRun { RatePerSecond = null, Clients = 64 }.Resolve();
        var open = new TestRun().Resolve();

        Assert.NotNull(usage.Warning(closed.Load, closed.Store, null));
        Assert.Null(usage.Warning(open.Load, open.Store, Second));
        Wording.Hold(usage.WhyLate("ECC"));
    }

    private static CpuRow Window(double? run, MachineCpu machine) => CpuWatch.Between(
        new CpuReading(0, null, 0, new MachineCpu(machine.Cpus, 0, 0, 0, 0) { Quota = (2, 0) }),
        new CpuReading(0, null, run, machine), Second, Second)!;

    private static ProcessStat Process(int pid, int parent, long own, long children = 0) =>
        new(pid, 'S', parent, own + children, Threads: 1, Start: pid, IgnoresChildren: false) { ChildTicks = children };

    private static void Look(CpuLedger ledger, params ProcessStat[] all) =>
        ledger.Look(all.Select(stat => stat.Pid), pid => all.Single(stat => stat.Pid == pid));
}
