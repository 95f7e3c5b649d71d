using System.Collections;
using System.CommandLine;
using Testbed.Harness.Cli;
using Testbed.Harness.Options;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Cli;

/// <summary>With an external store, every option of every command acts or is refused in one line.</summary>
public sealed class ExternalStoreTests : IDisposable
{
    private const string Docker = "--cluster docker";
    private const string Kubernetes = "--cluster kubernetes --node-image i";
    private const string WithApp = "--cluster attach --nodes a:1 --app http://app/";

    /// <summary>A value for each option, and what it needs beside it. A new option needs its row.</summary>
    internal static readonly Dictionary<string, (string Value, string Beside)> Samples = new()
    {
        ["--setting"] = ("snapshot-count=5", ""), ["--client-setting"] = ("user=u", ""),
        ["--property-file"] = ("properties", ""),
        ["--nodes"] = ("3", ""), ["--code"] = ("3,2", ""),
        ["--durability"] = ("os", "--durability=fsync"),
        ["--base-port"] = ("9000", ""), ["--node-program"] = ("new", ""), ["--cluster"] = ("docker", ""),
        ["--node-cpus"] = ("1", Docker), ["--node-memory"] = ("1GiB", Docker), ["--node-disk"] = ("1GiB", Docker),
        ["--node-access"] = ("published", Docker), ["--node-image"] = ("i", Docker),
        ["--image-tag"] = ("i", Docker),
        ["--certificates"] = ("tls", "--cluster attach --nodes a:1"), ["--context"] = ("c", Kubernetes),
        ["--compose"] = ("shop", "--cluster attach --nodes a:1"), ["--containers"] = ("db", "--cluster attach --nodes a:1"),
        ["--service"] = ("shop", "--cluster attach --nodes a:1"),
        ["--relay-image"] = ("i", "--cluster attach --nodes a:1 --service shop"),
        ["--namespace"] = ("n", Kubernetes), ["--harness-image"] = ("h", Kubernetes),
        ["--machine-wait"] = ("1s", Kubernetes), ["--node-selector"] = ("a=b", Kubernetes), ["--workload"] = ("a", ""),
        ["--property"] = ("zeropadding=9", ""), ["--data-set"] = ("d", "--cluster attach --nodes a:1"),
        ["--records"] = ("5", ""), ["--value-size"] = ("99", ""), ["--rate"] = ("5", ""),
        ["--arrival"] = ("constant", ""), ["--clients"] = ("5", ""), ["--connections"] = ("2", ""),
        ["--pin-clients"] = ("", ""), ["--precondition"] = ("100", ""), ["--soak"] = ("9s", ""),
        ["--generators"] = ("2", ""), ["--duration"] = ("40s", ""), ["--warmup"] = ("7s", ""),
        ["--timeout"] = ("5s", ""), ["--max-lag"] = ("5s", ""), ["--seed"] = ("5", ""), ["--chaos"] = ("mild", ""),
        ["--kill"] = ("2", ""), ["--kill-role"] = ("leader", "--kill 1"), ["--kill-at"] = ("1s", "--kill 1"),
        ["--failover-wait"] = ("9s", "--kill 1"), ["--failovers"] = ("2", ""), ["--trigger"] = ("true", ""),
        ["--app"] = ("http://app/", "--cluster attach --nodes a:1"),
        ["--app-request"] = ("1", WithApp), ["--app-expect"] = ("ok", WithApp), ["--app-rate"] = ("5", WithApp),
        ["--app-trust"] = ("any", WithApp),
        ["--failover-by"] = ("pause", "--failovers 1"),
        ["--restart-at"] = ("9s", "--kill 1 --kill-at 1s"), ["--no-restart"] = ("", "--kill 1 --no-restart=false"),
        ["--pause"] = ("1", ""), ["--pause-at"] = ("1s", "--pause 1"),
        ["--resume-at"] = ("9s", "--pause 1 --pause-at 1s"), ["--fault"] = ("pause:n1@5s", ""),
        ["--upgrade-to"] = ("new", ""), ["--upgrade-from"] = ("new", "--upgrade-to new"),
        ["--until-interrupted"] = ("", "--cluster attach --nodes a:1 --duration 40s"),
        ["--results"] = ("there", ""), ["--retries"] = ("2", ""), ["--backoff"] = ("5ms", "--retries 1"),
        ["--label"] = ("l", ""), ["--limit"] = ("failed<1%", ""), ["--limits"] = ("limits", ""),
        ["--max-read-p99"] = ("1s", ""), ["--max-write-p99"] = ("1s", ""), ["--min-goodput"] = ("1", ""),
        ["--sites"] = ("n0|n1|n2", "--nodes 3"), ["--round-trip"] = ("9ms", ""), ["--bandwidth"] = ("1Gbit", ""),
        ["--clean-up"] = ("false", ""), ["--side"] = ("etcd", ""), ["--vary"] = ("rate=5,6", ""),
        ["--junit"] = ("j.xml", ""), ["--options"] = ("options", ""), ["--plant"] = ("FollowerRead", ""),
        ["--test-lying-node"] = ("1", ""), ["--node-programs"] = ("new,new", ""), ["--repeat"] = ("2", ""),
        ["--fail-on"] = ("goodput<-5%", ""), ["--promises"] = ("converges", ""), ["--tries"] = ("9", ""), ["--budget"] = ("9m", ""),
    };

    private static readonly Dictionary<string, string> Commands = new()
    {
        ["run"] = "--system etcd", ["rerun"] = "latest", ["shrink"] = "latest",
        ["compare"] = "--systems etcd,etcd", ["find-rate"] = "--system etcd --limit read.p99<1s",
    };

    private readonly CliRun _cli = new();

    public ExternalStoreTests()
    {
        File.WriteAllText(Path.Combine(_cli.DirectoryPath, "new"), "");
        File.WriteAllText(Path.Combine(_cli.DirectoryPath, "limits"), "failed < 2%");
        File.WriteAllText(Path.Combine(_cli.DirectoryPath, "options"), "clients=7");
        File.WriteAllText(Path.Combine(_cli.DirectoryPath, "properties"), "zeropadding=9");
        var run = RunDirectory.Create(
            Path.Combine(_cli.DirectoryPath, "results", "runs"), DateTimeOffset.UnixEpoch, "etcd", "b", "kill1");
        run.Write(Sample.Manifest(run.RunId) with
        {
            Strategy = "etcd", Argv = ["run", "--system", "etcd", "--fault", "pause:n0@25s for 1s"],
            Options = new Dictionary<string, string>(),
        });
        run.Write(Sample.Summary(run.RunId, complete: true) with { Verdict = VerdictKind.Invalid });
    }

    public void Dispose() => _cli.Dispose();

    [Slow]
    [Fact]
    public async Task Every_option_changes_the_run_or_is_refused_and_the_help_says_whose_it_is()
    {
        var refusals = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var subcommand in AllCommands().Where(subcommand => Commands.ContainsKey(subcommand.Name)))
        {
            var outcomes = new Dictionary<string, string?>();

            // The run that is made again has a fault, and no store is upgraded or attached beside one.
            foreach (var option in subcommand.Options.Where(o => o.Name is not ("--strategy" or "--strategies")
                && o.Name != "--image-tags" // It needs a single store; see ImageChoiceTests.
                && o.Name != "--yes" // It only answers a question; see ConfirmationTests.
                && !o.Name.StartsWith("--app-", StringComparison.Ordinal) // AppPlan reads these; see Harness/App.
                && (subcommand.Name, o.Name) is not ("rerun" or "shrink", "--data-set" or "--compose" or "--containers")
                && (subcommand.Name, o.Name) is not ("rerun" or "shrink", "--service" or "--relay-image")
                && (subcommand.Name, o.Name)
                    is not ("rerun", "--upgrade-to" or "--upgrade-from" or "--until-interrupted")
                && (subcommand.Name, o.Name) is not ("rerun", "--app")))
            {
                var (value, beside) = SampleOf(option);
                var line = $"{subcommand.Name} {Commands[subcommand.Name]}";
                var without = outcomes.TryGetValue(beside, out var known) ? known
                    : outcomes[beside] = await OutcomeAsync($"{line} {beside}");
                var others = string.Join(' ', beside.Split(' ').Where(word => !word.StartsWith(
                    option.Name + "=", StringComparison.Ordinal)));
                var errors = _cli.ErrorLines.Length;
                if (await OutcomeAsync($"{line} {others} {option.Name} {value}") is { } with)
                {
                    Assert.True(without is not null && with != without, $"{line} {option.Name} has no effect");
                    continue;
                }

                refusals.Add(Assert.Single(_cli.ErrorLines[errors..]));
                Assert.True(
                    option.Hidden
                        || ((string[])["Built-in", .. Testbed.Harness.Stores.KnownSystems.Names]).Any(word =>
                            option.Description!.Contains(word, StringComparison.OrdinalIgnoreCase)),
                    $"the help of {subcommand.Name} promises {option.Name}: {_cli.ErrorLines[^1]}");
            }
        }

        await Verify(string.Join('\n', refusals));
    }

    [Fact]
    public async Task The_other_commands_refuse_an_external_store_and_do_not_offer_one()
    {
        var lines = new List<string>();
        foreach (var subcommand in AllCommands().Where(each =>
            !Commands.ContainsKey(each.Name) && each.Name is not
            ("doctor" or "failover" or "gate" or "hunt" or "init" or "load" or "up")))
        {
            if (subcommand.Options.FirstOrDefault(option => option.Aliases.Contains("--system")) is { } store)
            {
                var words = HelpText.Path(subcommand).Split(' ').Skip(1).Concat(
                    subcommand.Arguments.Where(a => a.Arity.MinimumNumberOfValues > 0 || subcommand.Name == "set")
                        .Select(_ => "x"));
                var errors = _cli.ErrorLines.Length;
                Assert.Equal(64, await _cli.Run([.. words, "--system", "etcd"]));
                lines.Add($"{subcommand.Name} <{store.HelpName}>: {_cli.ErrorLines[errors]}");
                Assert.DoesNotContain("FILE", store.HelpName, StringComparison.Ordinal);
            }
        }

        await Verify(string.Join('\n', lines));
    }

    [Theory]
    [InlineData("run --system client.json --base-port 9000", "--base-port")]
    [InlineData("run --system client.json --node-program new", "--node-program")]
    [InlineData("run --system client.json --nodes 3", "--nodes")]
    [InlineData("run --system etcd --cluster attach --nodes a:1 --reads lease", "--reads")]
    [InlineData("run --system etcd --cluster docker --base-port 9000", "--base-port")]
    [InlineData("run --system etcd --cluster docker --node-image i --node-program new", "--node-program")]
    [InlineData("compare --systems etcd,redis --node-program new", "--node-program")]
    public async Task What_would_have_no_effect_beside_other_options_is_refused(string line, string option)
    {
        await File.WriteAllTextAsync(Path.Combine(_cli.DirectoryPath, "client.json"),
            """{"promises": "nothing", "client": {"kind": "exec", "program": "new"}}""",
            TestContext.Current.CancellationToken);
        Assert.Equal(64, await _cli.Run(line.Split(' ')));
        Assert.StartsWith(option, Assert.Single(_cli.ErrorLines), StringComparison.Ordinal);
    }

    private static (string Value, string Beside) SampleOf(Option option) =>
        Samples.TryGetValue(option.Name, out var sample) ? sample
        : option.ValueType == typeof(bool) ? ("", "")
        : (Flags.OfStores.Single(own => own.Flag.Name == option.Name).Option.Default ?? "1MiB", "");

    /// <summary>All that the engine is told, but for the spec, which has any option; null: refused.</summary>
    private async Task<string?> OutcomeAsync(string line)
    {
        var printed = _cli.Out.Length;
        if (await _cli.Run(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)) == 64)
        {
            return null;
        }

        var (subcommand, shown) = (line.Split(' ')[0], _cli.Out[printed..]);
        var run = subcommand == "compare" ? _cli.Comparison!.Cells[0][1] : subcommand == "shrink" ? _cli.Shrunk!.Run
            : _cli.Captured!;
        object[] parts = [run, run.Store, run.Place, run.Load, run.Data, run.Faults, run.Output];
        object?[] facts =
        [
            .. parts.SelectMany(part => part.GetType().GetProperties()
                .Where(p => p.Name is not ("Spec" or "Argv" or "Arguments" or "Settings" or "Workload" or "Warnings"))
                .Select(property => property.GetValue(part))),
            run.System.Launcher.Program, run.System.Launcher.Image, run.CompileFaults().ToJson(),
            run.Thresholds.All, shown,
            subcommand == "compare" ? (_cli.Comparison!.Repeat, _cli.Comparison.Force, _cli.Comparison.FailOn.Count,
                _cli.Comparison.Strategies.Count, _cli.Comparison.BudgetNanos,
                _cli.Comparison.Rounds.FirstOrDefault()?.Soak)
                : null,
            subcommand == "shrink" ? (_cli.Shrunk!.Tries, _cli.Shrunk.BudgetNanos) : null,
        ];
        return string.Join('|', facts.Select(fact =>
            fact is IEnumerable items and not string ? string.Join(',', items.Cast<object>()) : fact));
    }

    private IEnumerable<CliCommand> AllCommands() => Below(CommandTree.Create(_cli.Context())).OfType<CliCommand>();

    private static IEnumerable<Command> Below(Command command) =>
        command.Subcommands.SelectMany(child => Below(child).Prepend(child));
}
