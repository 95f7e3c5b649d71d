namespace Testbed.Tests.EndToEnd.Ci;

/// <summary>Which scripts <c>.ci/lint</c> checks, with the real linters.</summary>
[Concurrent]
public sealed class CiLintTests
{
    private const string Unquoted = @"#!/bin/sh\necho $1\n";
    private const string Untyped = @"def twice(x):\n    return 2 * x\n";

    [Theory]
    [InlineData("new.sh", Unquoted, "SC2086")]
    [InlineData("tests/a tool", Unquoted, "SC2086")]
    [InlineData("tests/new.py", @"import os\n", "F401")]
    [InlineData("tests/tool", @"#!/usr/bin/env python3\nimport os\n", "F401")]
    [InlineData("nodes/new.py", Untyped, "no-untyped-def")]
    [InlineData("tests/new.py", Untyped, null)]
    [InlineData("nodes/new.py", @"def twice(x: int) -> int:\n    return 2 * x\n", null)]
    [InlineData("harness.sh", Unquoted, null)]
    [InlineData("bin/ignored.sh", Unquoted, null)]
    public async Task Only_new_scripts_are_checked_and_no_history_is_needed(string file, string text, string? finding)
    {
        Array.ForEach(["shellcheck", "ruff", "mypy"], linter => Installed.Program(linter));
        using var clone = await ScratchClone.CreateAsync();

        var output = await clone.RunAsync(
            $"rm -rf .git; cp \"$REAL/.ci/lint\" .ci; printf '{text}' >'{file}'; .ci/lint", finding is null ? 0 : 1);

        Assert.Contains(finding ?? "", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("quick")]
    [InlineData("changed HEAD")]
    public async Task A_finding_fails_the_run(string mode)
    {
        using var clone = await ScratchClone.CreateAsync();

        var output = await clone.RunAsync(
            $"echo 'exit 1' >>.ci/lint; git -c user.name=t -c user.email=t commit -qam lint; .ci/run {mode}", 1);

        Assert.Contains("these tiers are left: lint\n", output, StringComparison.Ordinal);
    }
}
