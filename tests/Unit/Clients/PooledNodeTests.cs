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
    [InlineData("primary", 1, 3)]
    [InlineData("standby", 20, 40)]
    [InlineData("dead", 20, 40)]
    public void A_standby_is_dialled_rarely_while_another_address_leads_to_the_primary(
        string otherRole, int fewest, int most)
    {
        var logins = -1;
        var role = "primary";
        _time.Run(async () =>
        {
            using var other = Node(() => new Server(Role), () => false);
            using var standby = Node(Count, () => other.Leads);
            await other.RoleAsync(Cancel);
            role = otherRole;
            for (var probe = 0; probe < 100; probe++)
            {
                await Task.WhenAny(other.RoleAsync(Cancel));
                await standby.RoleAsync(Cancel);
                await Task.Delay(TimeSpan.FromMilliseconds(50), _time, Cancel);
            }
        });

        Assert.InRange(logins, fewest, most);

        Task<StoreFault?> Role() => role == "dead" ? Task.FromCanceled<StoreFault?>(new CancellationToken(true))
            : Task.FromResult(role == "primary" ? null : Standby);

        Server Count()
        {
            logins++;
            return new Server(() => Task.FromResult<StoreFault?>(Standby));
        }
    }

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(false, true, true)]
    [InlineData(false, false, false)]
    public void Neither_a_promotion_nor_one_of_several_addresses_is_taken_for_a_balancer(
        bool isFromBefore, bool isOnly, bool isMixed)
    {
        _time.Run(async () =>
        {
            var answer = new TaskCompletionSource<StoreFault?>(TaskCreationOptions.RunContinuationsAsynchronously);
            using var node = Node(() => new Server(() => answer.Task), () => true, isOnly);
            var asking = isFromBefore ? node.RoleAsync(Cancel) : null;
            await WriteAsync(node);
            answer.SetResult(Standby);
            await (asking ?? node.RoleAsync(Cancel));
            await WriteAsync(node);

            Assert.Equal(isMixed, node.IsMixed);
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

    private PooledNode<Server> Node(Func<Server> logIn, Func<bool> isPrimaryKnown, bool isOnly = false)
    {
        var address = Guid.NewGuid() + ":0";
        var options = new ExternalClientOptions { Nodes = isOnly ? [address] : [address, "other:0"], Seed = 1 };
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
