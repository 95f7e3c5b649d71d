using Testbed.Clients;
using Testbed.Harness;
using Testbed.Harness.Attached.Containers;
using Testbed.Harness.Attached.Survey;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Planning;
using Testbed.Tests.Unit.Cli;

namespace Testbed.Tests.Unit.Runs;

public sealed class StoreFactsTests : IDisposable
{
    private const string Postgres = "--nodes postgres://app@localhost/app";

    private readonly CliRun _cli = new();

    public void Dispose() => _cli.Dispose();

    [Theory]
    [InlineData("postgres")]
    [InlineData("patroni")]
    [InlineData("redis")]
    [InlineData("etcd")]
    [InlineData("mongodb")]
    [InlineData("galera")]
    [InlineData("raft")]
    public async Task An_attached_store_inherits_neither_tolerance_nor_durability_from_its_bundled_description(
        string system)
    {
        var request = await RequestAsync($"--system {system} --cluster attach --nodes a:1,b:1,c:1");

        Assert.Null(request.Store.Tolerance);
        Assert.Null(request.Store.Level);
        Assert.Null(request.KnownStore);
    }

    [Theory]
    [InlineData("""{"like": "postgres"}""", null)]
    [InlineData("""{"like": "redis"}""", null)]
    [InlineData("""{"like": "postgres", "faults": {"pause": {"inject": ["true"], "undo": ["true"]}}}""", null)]
    [InlineData("""{"like": "postgres", "tolerates": "all-but-one"}""", 2)]
    [InlineData("""{"promises": "linearizable", "tolerates": 2, "client": {"kind": "resp"}}""", 2)]
    public async Task Only_a_description_of_the_running_store_gives_its_tolerance(string json, int? tolerance)
    {
        var path = Path.Combine(_cli.DirectoryPath, "mine.json");
        await File.WriteAllTextAsync(path, json, TestContext.Current.CancellationToken);

        var request = await RequestAsync("--system mine.json --cluster attach --nodes a:1,b:1,c:1");

        Assert.Equal(tolerance, request.Store.Tolerance);
    }

    [Theory]
    [InlineData(null, null)]
    [InlineData(1, 0)]
    [InlineData(4, 1)]
    [InlineData(5, 2)]
    public async Task The_tolerance_follows_from_the_voters_that_the_store_reports_and_not_from_the_addresses(
        int? voters, int? tolerance)
    {
        var request = await RequestAsync("--nodes etcd://localhost:2379");
        var survey = new NodeSurvey("cluster", []) { Voters = voters };

        var store = new StoreFacts(request.Store) { Attached = FoundConfiguration.Of([survey], security: null) };

        Assert.Equal(tolerance, store.Tolerance);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    public async Task A_killed_primary_may_get_a_successor_if_the_user_has_another_node(int nodes, bool mayFailOver)
    {
        var request = await RequestAsync(Postgres + " --compose shop --kill 1 --kill-role leader --failover-wait 60s");

        var store = InContainers(request, nodes);

        Assert.Equal(mayFailOver, store.MayFailOver);
        Assert.Equal(1, store.MaxDown);
    }

    [Fact]
    public async Task Faults_in_containers_are_planned_only_for_the_nodes_that_were_found()
    {
        var request = await RequestAsync(Postgres + " --compose shop --kill 1");
        Assert.Throws<InvalidOperationException>(() => request.CompileFaults());

        var targets = Enumerable.Range(0, 50).Select(seed =>
            request.WithSeed((ulong)seed).CompileFaults(InContainers(request, 3)).Faults.Single().Target);

        Assert.Equal([0, 1, 2], targets.Select(target => target.Index).Distinct().Order());
    }

    [Theory]
    [InlineData("--kill 2")]
    [InlineData("--fault kill:n3@5s")]
    public async Task A_fault_that_does_not_fit_the_store_is_refused_once_the_store_is_known(string faults)
    {
        var request = await RequestAsync($"{Postgres} --compose shop {faults}");

        Assert.Throws<UsageException>(() => FaultRules.Resolve(request, InContainers(request, 3)));
    }

    [Theory]
    [InlineData("--compose shop --fault kill:any@soon")]
    [InlineData("--compose shop --fault corrupt:any@5s")]
    [InlineData("--compose shop --kill-at 5s")]
    [InlineData("--compose shop --kill 1 --chaos mild")]
    [InlineData("--compose shop --kill 1 --failover-wait 2h")]
    [InlineData("--kill 1")]
    [InlineData("--chaos mild")]
    public async Task A_fault_that_fits_no_store_is_refused_before_the_store_is_asked(string faults)
    {
        Assert.Equal(ExitCodes.Usage, await _cli.Run($"run {Postgres} {faults}".Split(' ')));
        Assert.Null(_cli.Captured);
    }

    [Theory]
    [InlineData(Postgres, false, true)]
    [InlineData(Postgres, true, false)]
    [InlineData("--nodes redis://localhost", false, true)]
    [InlineData("--nodes redis://localhost", true, false)]
    [InlineData("--nodes etcd://localhost", false, false)]
    public async Task A_primary_that_needs_its_replicas_does_not_commit_alone_even_if_it_may_lose_writes(
        string options, bool needsReplicas, bool commitsAlone)
    {
        var store = InContainers(await RequestAsync(options), 3) with
        {
            NeedsReplicas = needsReplicas, Caveats = [new Caveat(Weakness.LosesWrites, "it does not sync")],
        };

        Assert.Equal(commitsAlone, store.RoleRules().CommitsAlone);
    }

    [Fact]
    public async Task A_single_address_never_proves_that_a_store_has_no_other_member()
    {
        var request = await RequestAsync(Postgres);
        var alone = FoundConfiguration.Of([new NodeSurvey("primary", []) { Members = 1 }], security: null);

        Assert.False((new StoreFacts(request.Store) with { Attached = alone }).RoleRules().KnowsAllMembers);
        Assert.True((InContainers(request, 1) with { Attached = alone }).RoleRules().KnowsAllMembers);
    }

    private static StoreFacts InContainers(RunRequest request, int nodes)
    {
        var found = Enumerable.Range(0, nodes).Select(node => new FoundNode($"id{node}", $"db{node}", 5432, null));
        return new StoreFacts(request.Store)
        {
            Nodes = nodes, Containers = new FoundContainers([.. found], Primary: 0, [], []),
        };
    }

    private async Task<RunRequest> RequestAsync(string options)
    {
        Assert.Equal((0, ""), (await _cli.Run($"run {options}".Split(' ')), _cli.Error));
        return _cli.Captured!;
    }
}
