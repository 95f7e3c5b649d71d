using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Tests.Unit.Support;

namespace Testbed.Tests.Unit.Clients;

/// <summary>The search for the primary among the addresses of a pooled client, in virtual time.</summary>
public sealed class PooledNodeTests
{
    private static readonly StoreFault Standby = new("a standby") { IsStandby = true };

    private readonly VirtualClock _time = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true, 0, false)]
    [InlineData(true, 3, true)]
    [InlineData(false, 0, true)]
    public void A_standby_is_dialled_again_unless_another_address_has_just_led_to_the_primary(
        bool otherLeads, int secondsAgo, bool isDialled)
    {
        var logins = 0;
        _time.Run(async () =>
        {
            using var other = Node(() => new Server(() => Task.FromResult(otherLeads ? null : Standby)), () => false);
            using var standby = Node(Count, () => other.Leads);
            await other.RoleAsync(Cancel);
            await Task.Delay(TimeSpan.FromSeconds(secondsAgo), _time, Cancel);
            for (var probe = 0; probe < 20; probe++)
            {
                await standby.RoleAsync(Cancel);
                await Task.Delay(TimeSpan.FromMilliseconds(50), _time, Cancel);
            }
        });

        Assert.Equal(isDialled, logins > 1);

        Server Count()
        {
            logins++;
            return new Server(() => Task.FromResult<StoreFault?>(Standby));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_answer_from_before_a_promotion_does_not_show_that_an_address_has_two_servers(bool isFromBefore)
    {
        _time.Run(async () =>
        {
            var answer = new TaskCompletionSource<StoreFault?>(TaskCreationOptions.RunContinuationsAsynchronously);
            using var node = Node(() => new Server(() => answer.Task), () => true);
            var asking = isFromBefore ? node.RoleAsync(Cancel) : null;
            await WriteAsync(node);
            answer.SetResult(Standby);
            await (asking ?? node.RoleAsync(Cancel));
            await WriteAsync(node);

            Assert.Equal(!isFromBefore, node.IsMixed);
        });
    }

    private async Task WriteAsync(PooledNode<Server> node)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(10), _time, Cancel);
        await node.SendAsync(
            isRead: false, needsPrimary: true, deadline: null,
            (_, _) => Task.FromResult<(ClientAnswer?, StoreFault?)>((null, null)), Cancel);
        await Task.Delay(TimeSpan.FromMilliseconds(10), _time, Cancel);
    }

    private PooledNode<Server> Node(Func<Server> logIn, Func<bool> isPrimaryKnown)
    {
        var address = Guid.NewGuid() + ":0";
        var options = new ExternalClientOptions { Nodes = [address, "other:0"], Seed = 1 };
        return new PooledNode<Server>(
            address, _ => Task.FromResult(logIn()), StoreFault.OfConnection, options, new ConnectionUse(), _time)
        {
            IsPrimaryKnown = isPrimaryKnown,
        };
    }

    private sealed class Server(Func<Task<StoreFault?>> role) : PooledConnection
    {
        public override Task<bool> SettleAsync() => Task.FromResult(true);

        public override void Close()
        {
        }

        protected override Task<StoreFault?> AskRoleAsync() => role();
    }
}
