using CsCheck;
using Testbed.Client;
using Testbed.Clients;
using Testbed.Harness.Load;
using Testbed.Operations;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Load;

public sealed class FirstAnswerTests
{
    [Fact]
    public void A_healthy_store_answers_the_first_probe_in_time_at_any_distance() =>
        Gen.Select(Gen.Int[1, 1500], Gen.Int[2, 10]).Sample((millis, loginTrips) =>
        {
            var time = new VirtualClock();
            var options = new KvClientOptions
            {
                Strategy = "any", Nodes = ["n0"], Seed = 1, RoundTrip = TimeSpan.FromMilliseconds(millis),
            };
            time.Run(async () =>
            {
                await using var client = new Connections(
                    1, options, time, _ => new DistantClient(options, loginTrips, time));
                while ((await client.ProbeAsync()).Outcome != Outcome.NotFound)
                {
                    Assert.True(time.Elapsed < client.StartTimeout);
                }
            });
        }, iter: 200, threads: 1);

    /// <summary>
    /// Takes the round trips of a SQL client: two logins, one each for the role and the table in every search, and
    /// two for a read with a statement that is not prepared yet.
    /// </summary>
    private sealed class DistantClient : RoutingClient
    {
        private readonly TimeSpan _roundTrip;
        private readonly Task _logins;

        public DistantClient(KvClientOptions options, int loginTrips, TimeProvider time)
            : base(new() { Nodes = options.Nodes, Seed = 1, RoundTrip = options.RoundTrip, Time = time })
        {
            _roundTrip = options.RoundTrip;
            _logins = Task.Delay(2 * loginTrips * _roundTrip, time);
            Search();
        }

        protected override string NoServer => "no primary";

        protected override bool NodesForward => false;

        protected override StoreFault FaultOf(Exception exception) => new(exception.Message);

        protected override async Task<bool> ServesAsync(int node, CancellationToken cancel)
        {
            await _logins.WaitAsync(cancel);
            await Task.Delay(2 * _roundTrip, Time, cancel);
            return true;
        }

        protected override async Task<(ClientAnswer? Answer, StoreFault? Fault)> SendAsync(
            int node, StoreCall call, CancellationToken cancel)
        {
            await Task.Delay(2 * _roundTrip, Time, cancel);
            return (new ClientAnswer(Outcome.NotFound), null);
        }
    }
}
