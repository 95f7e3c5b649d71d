using Testbed.Client;
using Testbed.Clients;
using Testbed.Operations;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Clients;

public sealed class RoutingClientTests
{
    private readonly VirtualClock _time = new();

    [Fact]
    public void A_probe_that_the_store_drops_does_not_hold_up_the_search_for_a_new_leader()
    {
        _time.Run(async () =>
        {
            await using var client = new FailoverClient(_time);

            var answer = await client.GetAsync("k"u8.ToArray(), TimeSpan.FromSeconds(30));

            Assert.Equal(Outcome.NotFound, answer.Outcome);
        });
    }

    [Fact]
    public void A_silent_primary_is_left_before_any_request_times_out()
    {
        _time.Run(async () =>
        {
            await using var client = new PausedClient(_time);
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50), _time);
            List<Task<KvResult>> reads = [];

            while (!reads.Exists(read => read.IsCompleted))
            {
                reads.Add(client.GetAsync("k"u8.ToArray(), TimeSpan.FromSeconds(60)));
                await pace.WaitForNextTickAsync(TestContext.Current.CancellationToken);
            }

            Assert.Equal(Outcome.NotFound, (await await Task.WhenAny(reads)).Outcome);
        });
    }

    [Theory]
    [InlineData("standby standby", "no primary")]
    [InlineData("full full", "error full: its words")]
    [InlineData("standby full standby", "n0, n2: the node is a standby; n1: error full: its words")]
    public void A_failed_search_gives_the_last_error_of_each_node(string nodes, string expected)
    {
        _time.Run(async () =>
        {
            await using var client = new UnservedClient(nodes.Split(' '), _time);

            string? reason = null;
            for (var reads = 0; reads < 1000 && reason != expected; reads++)
            {
                reason = (await client.GetAsync("k"u8.ToArray(), TimeSpan.FromMilliseconds(20))).Reason;
            }

            Assert.Equal(expected, reason);
        });
    }

    /// <summary>Each node is a standby, or fails with the error that is its name.</summary>
    private sealed class UnservedClient : RoutingClient
    {
        private readonly string[] _nodes;

        public UnservedClient(string[] nodes, TimeProvider time)
            : base(new ExternalClientOptions { Nodes = nodes, Seed = 1, Time = time })
        {
            _nodes = nodes;
            Search();
        }

        protected override string NoServer => "no primary";

        protected override bool NodesForward => false;

        protected override StoreFault FaultOf(Exception exception) => new("error " + exception.Message) { Words = "its words" };

        protected override Task<bool> ServesAsync(int node, CancellationToken cancel) =>
            _nodes[node] == "standby" ? Task.FromResult(false) : throw new IOException(_nodes[node]);

        protected override Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
            int node, StoreCall call, CancellationToken cancel) => throw new InvalidOperationException();
    }

    /// <summary>Its first primary, n0, is paused at its first request, and n1 then takes over.</summary>
    private sealed class PausedClient : RoutingClient
    {
        private volatile int _primary;

        public PausedClient(TimeProvider time)
            : base(new ExternalClientOptions { Nodes = ["n0", "n1"], Seed = 1, Time = time }) => Search();

        protected override string NoServer => "no primary";

        protected override bool NodesForward => false;

        protected override StoreFault FaultOf(Exception exception) => new(exception.Message);

        protected override Task<bool> ServesAsync(int node, CancellationToken cancel) =>
            Task.FromResult(node == _primary);

        protected override async Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
            int node, StoreCall call, CancellationToken cancel)
        {
            _primary = 1;
            if (node == 0)
            {
                await new TaskCompletionSource().Task.WaitAsync(cancel);
            }

            return (new ClientAnswer(Outcome.NotFound), null);
        }
    }

    /// <summary>Its store loses the leader after the first probe, and the second probe never ends.</summary>
    private sealed class FailoverClient : RoutingClient
    {
        private int _probes;

        public FailoverClient(TimeProvider time)
            : base(new ExternalClientOptions { Nodes = ["n0"], Seed = 1, Time = time }) => Search();

        protected override string NoServer => "no leader";

        protected override bool NodesForward => true;

        protected override bool DropsProbes => true;

        protected override StoreFault FaultOf(Exception exception) => new(exception.Message);

        protected override Task<bool> ServesAsync(int node, CancellationToken cancel) =>
            Interlocked.Increment(ref _probes) == 2 ? new TaskCompletionSource<bool>().Task : Task.FromResult(true);

        protected override Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
            int node, StoreCall call, CancellationToken cancel)
        {
            if (Volatile.Read(ref _probes) == 1)
            {
                throw new IOException("the leader is gone");
            }

            return Task.FromResult<(ClientAnswer?, StoreFault?)>((new ClientAnswer(Outcome.NotFound), null));
        }
    }
}
