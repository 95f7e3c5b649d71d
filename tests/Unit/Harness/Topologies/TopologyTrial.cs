using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Testbed.Harness;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Cli.Views;
using Testbed.Harness.Clusters;
using Testbed.Harness.Planning;
using Testbed.Harness.Runs;
using Testbed.Tests.Unit.Results;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Topologies;

/// <summary>One command, typed into a fresh model.</summary>
/// <param name="Run">Null if the command was refused, or was only planned.</param>
/// <param name="Text">The refusal, or the notes of the search followed by the summary.</param>
internal sealed record Attempt(
    string Command, FinishedRun? Run, string Text, ModelNetwork Network, ModelCompose Project)
{
    /// <summary>The notes of the search, if the command ran.</summary>
    public string Notes { get; init; } = "";

    /// <summary>The containers in the plan of a command that was only planned, or null.</summary>
    public FoundContainers? Planned { get; init; }
}

/// <summary>
/// Plays a user who types a topology's command, and then follows each command or remedy that is printed.
/// </summary>
internal sealed partial class TopologyTrial
{
    private const int MaxCommands = 5;

    /// <summary>Begins a command that the user types after changing the Pods.</summary>
    private const string Sharing = "(with shareProcessNamespace) ";

    private static readonly string Authority =
        new CertificateRequest("CN=ca", ECDsa.Create(ECCurve.NamedCurves.nistP256), HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100)).ExportCertificatePem();

    public TopologyTrial(Topology topology)
    {
        Topology = topology;
        Follow(topology.Command, []);
    }

    /// <summary>Types only the given command, and judges nothing.</summary>
    public TopologyTrial(Topology topology, string command)
    {
        Topology = topology;
        Attempts.Add(Type(command, onlyPlans: false));
    }

    public Topology Topology { get; }

    public List<Attempt> Attempts { get; } = [];

    public List<Defect> Findings { get; } = [];

    public bool IsRightAtOnce =>
        Findings.Count == 0 && Attempts[0].Run is not null && new TopologyJudge(Attempts[0]).HasBestEntrance;

    public override string ToString() => string.Join('\n', Findings.Select(each => $"  {each}").Prepend($"{Topology}")
        .Concat(Attempts.Select(each => $"$ {each.Command}\n{each.Text.Split("\n\n")[0]}")));

    /// <param name="refusals">The refusals that have led to this command.</param>
    /// <param name="onlyPlans">True for an alternative that a run mentions. Its plan shows where it leads.</param>
    private void Follow(string command, string[] refusals, bool onlyPlans = false)
    {
        var attempt = Type(command, onlyPlans);
        Attempts.Add(attempt);
        var offers = OffersIn(attempt).ToList();
        if (attempt.Planned is { } planned)
        {
            Findings.AddRange(TopologyJudge.OfPlan(planned, attempt.Network));
        }
        else if (attempt.Run is not null)
        {
            Findings.AddRange(new TopologyJudge(attempt).Findings());
        }
        else if (offers.Count == 0 || refusals.Contains(attempt.Text) || refusals.Length + 1 == MaxCommands)
        {
            Findings.Add(new(Flaw.MisleadingCommand, "a refusal leads to no run"));
            return;
        }
        else if (Topology.Main.Login == LoginPlace.UnreadableFile && attempt.Text.Contains("could not log in", StringComparison.Ordinal)
            && !attempt.Text.Contains("could not read /", StringComparison.Ordinal))
        {
            Findings.Add(new(Flaw.WrongStatement, "the unreadable file is not reported"));
        }

        if (attempt.Run is null && refusals is [.., var last] && OtherFault().Match(last) is { Success: true } remedy
            && command.EndsWith(remedy.Value, StringComparison.Ordinal))
        {
            Findings.Add(new(Flaw.MisleadingCommand, "a refusal offers a fault that is refused too"));
        }

        if (Topology is { Pods: not null, Main: not { IsCache: true, HasSnapshots: false } }
            && attempt.Text.Contains("can erase your own data", StringComparison.Ordinal))
        {
            Findings.Add(new(Flaw.WrongStatement, "it refuses to delete a server that saves its data when it stops"));
        }

        offers.ForEach(offer => Follow(offer, [.. refusals, attempt.Text], onlyPlans || attempt.Run is not null));
    }

    /// <summary>
    /// Returns the printed commands, and those that follow from the remedies in prose, with their blanks filled.
    /// </summary>
    private IEnumerable<string> OffersIn(Attempt attempt)
    {
        var main = Topology.Main;
        var admin = main.Admin.Length == 0 ? "default" : main.Admin;
        var text = attempt.Run is null ? attempt.Text : attempt.Notes;
        foreach (var offer in Offer().Matches(text).Select(match => match.Value))
        {
            yield return offer.Replace("USER", admin, StringComparison.Ordinal).Replace("DATABASE", Database.Name, StringComparison.Ordinal)
                .Replace("{env:TESTBED_PASSWORD}", "PASSWORD", StringComparison.Ordinal)
                .Replace("PASSWORD", Database.AdminPassword, StringComparison.Ordinal).Replace("FILE", "ca.pem", StringComparison.Ordinal);
        }

        if (attempt.Run is null && text.Contains("add --client-setting database=NAME", StringComparison.Ordinal))
        {
            yield return $"{attempt.Command} --client-setting database={Database.Name}";
        }

        if (attempt.Run is null && OtherFault().Match(text) is { Success: true } other)
        {
            yield return $"{Regex.Replace(attempt.Command, " --failover-by [a-z]+", "")} {other.Value}";
        }

        if (attempt.Run is null && text.Contains("set shareProcessNamespace", StringComparison.Ordinal))
        {
            yield return Sharing + attempt.Command;
        }

        if (attempt.Run is null && text.Contains("accept that with --allow-outage", StringComparison.Ordinal))
        {
            yield return $"{attempt.Command} --allow-outage";
        }
    }

    private Attempt Type(string command, bool onlyPlans)
    {
        var time = new VirtualClock();
        var isChanged = command.StartsWith(Sharing, StringComparison.Ordinal);
        var topology = isChanged ? Topology with { Pods = Topology.Pods! with { HidesProcesses = false } } : Topology;
        var network = new ModelNetwork(topology, time);
        var project = new ModelCompose(network);
        using var directory = new ScratchDirectory();
        var authority = Path.Combine(directory.FullPath, "ca.pem");
        File.WriteAllText(authority, Authority);
        var context = new RunContext(directory.FullPath, directory.FullPath, (ulong)Topology.Seed)
        {
            Time = time, UserContainers = project, UserPods = project, Servers = network,
        };
        try
        {
            return time.Run(async () =>
            {
                var typed = Parse(command.Replace("ca.pem", authority, StringComparison.Ordinal));
                var spec = await ProjectResolver.CompleteAsync(typed, context, CancellationToken.None);
                var request = RunResolver.ResolveSingle(spec, context).WithoutReport();
                if (onlyPlans)
                {
                    var plan = await RunPlanner.PlanAsync(request, CancellationToken.None);
                    return new Attempt(command, null, "", network, project) { Planned = plan.Store.Containers };
                }

                var run =
                    await RunExecutor.MakeAsync(request, PlainView.Quiet(TextWriter.Null), CancellationToken.None);
                var notes = string.Join('\n', spec.Notes).Replace(authority, "ca.pem", StringComparison.Ordinal);
                return new Attempt(command, run, $"{notes}\n{run.Text}".TrimStart(), network, project) { Notes = notes };
            });
        }
        catch (Exception e) when (e is UsageException or AttachException)
        {
            return new Attempt(command, null, e.Message.Replace(authority, "ca.pem", StringComparison.Ordinal), network, project);
        }
    }

    private static RunSpec Parse(string command)
    {
        var options = command.Split(" --")[1..].Select(option => option.Split(' ', 2));
        return options.GroupBy(words => words[0]).Aggregate(RunSpec.Empty, (spec, option) =>
            spec.WithOption("--" + option.Key, [.. option.SelectMany(words => words[1..]).Select(value => value.Trim('\'', '"'))]));
    }

    [GeneratedRegex("(?<=use )--failover-by [a-z]+")]
    private static partial Regex OtherFault();

    [GeneratedRegex("harness run --.*")]
    private static partial Regex Offer();
}
