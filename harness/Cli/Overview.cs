namespace Testbed.Harness.Cli;

/// <summary>The contents of <c>harness --help</c>: first examples, and the commands grouped by purpose.</summary>
internal static class Overview
{
    public static IReadOnlyList<string> Examples { get; } =
    [
        "harness run --system ecc --workload b --kill 2",
        "harness run --nodes postgres://user@host/db",
        "harness failover --compose shop",
        "harness run --system raft --rate 1000..20000 --duration 60s",
        "harness run --system raft --sites \"n0,n1|n2,n3|n4\" --round-trip 60ms --rate 200",
        "harness compare --systems raft,ecc --kill 2",
    ];

    /// <summary>Lists every visible command once, with a summary that fits on one line.</summary>
    public static IReadOnlyList<(string Title, IReadOnlyList<(string Name, string Summary)> Commands)> Groups { get; } =
    [
        ("Test a store",
        [
            ("run", "Runs a workload, with or without faults, and checks every answer."),
            ("failover", "Makes your database fail over, and reports downtime and lost writes."),
            ("load", "Fills a running store with records that many runs can share."),
            ("rerun", "Repeats an earlier run."),
            ("systems", "Lists the stores that the harness can start."),
            ("doctor", "Checks this machine, or your store's description."),
        ]),
        ("Measure and compare",
        [
            ("compare", "Compares stores, builds, settings or finished runs."),
            ("find-rate", "Finds the highest throughput that meets your limits."),
            ("gate", "Fails if a new build of a store has regressed."),
            ("trend", "Tracks metrics across commits."),
        ]),
        ("Find bugs",
        [
            ("hunt", "Tries faults until a store breaks a guarantee or crashes."),
            ("shrink", "Finds the fewest faults that reproduce a run's failure."),
            ("check", "Checks a recorded history, also one from another tool."),
            ("simulate", "Tests the built-in stores in deterministic simulation."),
        ]),
        ("Read results",
        [
            ("list", "Lists the runs, newest first."),
            ("report", "Writes a run's report again, or in another format."),
        ]),
        ("Try a cluster by hand",
        [
            ("cluster", "Starts, changes or stops a cluster that keeps running."),
            ("node", "Starts, stops or kills one of its nodes."),
            ("get", "Reads a key."),
            ("set", "Writes a key."),
            ("cas", "Writes a key if it holds the expected value."),
            ("delete", "Removes a key."),
            ("scan", "Lists keys with their values."),
        ]),
        ("Other tools",
        [
            ("workload", "Prints the operations of a workload."),
            ("image", "Builds a container image of the harness."),
            ("completion", "Prints a completion script for your shell."),
        ]),
    ];
}
