using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Testbed.Clients;
using Testbed.Tests.Unit.Architecture;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Topologies;

/// <summary>The real discovery, plan and run on generated topologies, in virtual time.</summary>
[Slow]
public sealed class TopologyTests
{
    private static readonly JsonSerializerOptions Json =
        new(JsonSerializerDefaults.Web) { Converters = { new JsonStringEnumConverter() } };

    private static readonly string RecordingsPath = Path.Combine(ProjectReferenceTests.Root, "tests/Unit/Harness/Topologies/Recordings");

    public static TheoryData<string> Recordings =>
        [.. Directory.GetFiles(RecordingsPath).Select(path => Path.GetFileName(path))];

    [Fact]
    public void No_statement_is_wrong_no_fault_hits_the_wrong_node_and_no_printed_command_misleads() =>
        Judge(150, 0.85, generator => generator.Draw());

    [Fact]
    public void The_same_holds_for_the_Pods_behind_a_Service() => Judge(100, 0.8, generator => generator.DrawInPods());

    [Theory]
    [InlineData(101155)] // A sharded store has several primaries.
    [InlineData(100034)] // A single node has no replica.
    public void A_fault_for_a_replica_hits_a_replica_or_is_refused(int seed)
    {
        var trial = Try(new TopologyGenerator(seed).Draw());

        Assert.True(trial.Findings.Count == 0, trial.Story);
    }

    [Fact]
    public void The_endpoints_say_where_a_Service_leads_if_the_user_may_not_ask_the_server()
    {
        var trial = Try(new TopologyGenerator(300152).DrawInPods());

        Assert.True(trial.Findings.Count == 0, trial.Story);
    }

    [Theory]
    [MemberData(nameof(Recordings))]
    public async Task The_describers_conclude_the_same_from_the_model_as_from_real_servers(string file)
    {
        var text =
            await File.ReadAllTextAsync(Path.Combine(RecordingsPath, file), TestContext.Current.CancellationToken);
        var recording = JsonSerializer.Deserialize<Recording>(text, Json)!;
        var database = recording.Database;
        var names = QuestionsOf(database).ToDictionary(each => each.Value, each => each.Key);
        var cluster = new ModelNetwork(new Topology(0, "", [database], [], Fault.None), new VirtualClock()).Clusters[0];
        var servers = cluster.Servers.Where(each => each.Member.Part != Part.Sentinel);

        var real = await Task.WhenAll(recording.Answers.Select(answers => ConclusionAsync(database, question =>
            answers.TryGetValue(names[question], out var answer) ? answer ?? (Fact<string>)new Unknown(Gap.Denied, "") : default)));
        var modelled = await Task.WhenAll(servers.Zip(recording.Rights, (server, rights) =>
            ConclusionAsync(database, new ModelAnswers(server, rights).To)));

        // An election may have given the roles to other members.
        Assert.Equal(real.Order(), modelled.Order());
    }

    /// <param name="share">The least share of right first commands among the topologies with a usable login.</param>
    private static void Judge(int count, double share, Func<TopologyGenerator, Topology> draw)
    {
        var seeds = Enumerable.Range(Variable("TESTBED_TOPOLOGY_FIRST") ?? 1, Variable("TESTBED_TOPOLOGIES") ?? count);

        var trials = seeds.AsParallel().AsOrdered().Select(seed => Try(draw(new TopologyGenerator(seed)))).ToList();

        var flawed = trials.FindAll(each => each.Findings.Count > 0);
        var usable = trials.FindAll(each => each.HasUsableLogin);
        var right = usable.Count(each => each.IsRightAtOnce);
        var flaws = Enum.GetValues<Flaw>().Select(flaw => $"{flaw} {trials.Count(each => each.Findings.Exists(finding => finding.Flaw == flaw))}");
        var score = $"{trials.Count} topologies: {string.Join(", ", flaws)}; the first command was right in {right} of {usable.Count} with a usable login";
        TestContext.Current.TestOutputHelper?.WriteLine(score);
        Assert.True(flawed.Count == 0, string.Join("\n\n", flawed.Take(3).Select(each => each.Story).Prepend(score)));
        Assert.True(trials.Count < count || right >= share * usable.Count, score);
    }

    /// <summary>
    /// Tries a topology, and saves it for <c>tests/shapes/generated</c> if a directory is given for that.
    /// </summary>
    private static Outcome Try(Topology topology)
    {
        TopologyTrial trial;
        try
        {
            trial = new TopologyTrial(topology);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Saved(new Outcome(topology.HasUsableLogin, false, [new(Flaw.WrongStatement, "crash: " + e.Message)], $"{topology}\n{e}"), []);
        }

        var attempts = trial.Attempts.Select(each =>
            new { each.Command, each.Text, each.Run?.Summary.ExitCode, Expected = ExpectedOf(each) });
        return Saved(
            new Outcome(topology.HasUsableLogin, trial.IsRightAtOnce, trial.Findings, trial.ToString()), [.. attempts]);

        Outcome Saved(Outcome outcome, object[] attempts)
        {
            if (Environment.GetEnvironmentVariable("TESTBED_TOPOLOGY_OUTPUT") is { } directory)
            {
                var saved = new { topology, outcome, attempts, containers = ModelContainer.AllOf(topology),
                questions = QuestionsOf(topology.Main) };
                File.WriteAllText(Path.Combine(directory, $"{topology.Seed}{(topology.Pods is null ? "" : ".pods")}.json"), JsonSerializer.Serialize(saved, Json));
            }

            return outcome;
        }
    }

    /// <summary>Returns the results that a real project must give too.</summary>
    private static object? ExpectedOf(Attempt attempt) => attempt.Run?.Summary is not { } summary ? null : new
    {
        Nodes = attempt.Project.Nodes.Select(each => each.Member.Service).Order(StringComparer.Ordinal),
        Verdict = $"{summary.Verdict}",
        HasSuccessor = summary.Failovers?.Attempts.Any(each => each.Successor is not null) ?? false,
    };

    private static async Task<string> ConclusionAsync(Database database, Func<string, Fact<string>> answer)
    {
        var server =
            await database.Kind.Server!.DescribeAsync(question => Task.FromResult(answer(question)), Detail.Full);
        Gap?[] gaps = [server.Cluster.Why?.Gap, server.Process.Why?.Gap, server.Term.Why?.Gap, server.Source.Why?.Gap,
            server.Members.Why?.Gap, server.Refusal?.Gap];
        return $"{server.Role.Value} {server.Writers}, {server.Members.Value?.Length} members, {server.Primaries.Count} primaries, "
            + $"coordinator {server.IsCoordinator}, pending {server.Pending}, gaps {string.Join('/', gaps)}";
    }

    private static Dictionary<string, string> QuestionsOf(Database database) =>
        database.Kind.Server!.DescribeAsync.Method.DeclaringType!
        .GetFields().Where(field => field.IsLiteral).ToDictionary(field => field.Name, field => $"{field.GetValue(null)}");

    private static int? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is [_, ..] text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    private sealed record Outcome(bool HasUsableLogin, bool IsRightAtOnce, List<Defect> Findings, string Story);

    /// <param name="Answers">The answers of each server by the name of the question. Null stands for a denial.</param>
    /// <param name="Rights">The rights with which each server was asked.</param>
    private sealed record Recording(Database Database, Dictionary<string, string?>[] Answers, Rights[] Rights);
}
