using Testbed.Clients;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.Redaction;
using Testbed.Operations;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Asks the servers of one kind in the user's containers who they are. It only reads.</summary>
/// <param name="clientAddress">An address of the client, or null if it has none yet.</param>
internal sealed class ServerInquiry(
    SystemDescription system, ContainerNames names, string? clientAddress, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <summary>The applications' logins, which are tried after those of the servers' own containers.</summary>
    public IReadOnlyList<FoundLogin> FurtherLogins { get; init => field = Hidden(value); } = [];

    private KnownServer? Server => system.Client.Kind?.Server;

    /// <summary>Returns the system with a login, for questions that need no particular database.</summary>
    public static SystemDescription LoggedIn(SystemDescription system, FoundLogin? login)
    {
        var anyDatabase = system.Client.Kind?.Server?.CatalogDatabase;
        return login is null ? system : system.WithClient(login.SettingsIn(login.Database ?? anyDatabase));
    }

    /// <summary>
    /// Asks each server with the first login that it accepts: the client's, its container's, or that of another of
    /// the servers, since a replica often has only its primary's users.
    /// </summary>
    /// <param name="triesClient">False if the client has no login yet.</param>
    /// <param name="admits">Selects the containers' logins that may be tried.</param>
    public async Task<List<Candidate>> AskAsync(
        IReadOnlyList<(NamedContainer Container, FoundNode Node)> servers, bool triesClient,
        Func<FoundLogin, bool> admits, CancellationToken cancel)
    {
        var logins = new Lazy<Task<IReadOnlyList<FoundLogin>[]>>(
            () => Task.WhenAll(servers.Select(each => LoginsOfAsync(each.Container))));
        var candidates = await Task.WhenAll(servers.Select(async (server, index) =>
        {
            await using var tunnel = server.Container.Door.TunnelTo(server.Node, clientAddress);
            await tunnel.PrepareAsync();
            var best = triesClient ? await AskAsync(server.Container, server.Node, tunnel, cancel) : null;
            if (best is not null && !NeedsOtherLogin(best.Server))
            {
                return best;
            }

            var all = await logins.Value;
            var ordered = all[index].Concat(all.SelectMany(each => each)).Concat(FurtherLogins).Where(admits);
            foreach (var login in ordered.DistinctBy(each => (each.User, each.Password, each.Database)))
            {
                var next = await AskAsync(server.Container, server.Node with { Login = login }, tunnel, cancel);
                if (!NeedsOtherLogin(next.Server))
                {
                    return next;
                }

                best = best is null || (best.Failure is not null && next.Failure is null) ? next : best;
            }

            var none = new Unknown(Gap.LoginRefused, "its container has no login of that user");
            return best ?? new Candidate(server.Node, ServerDescription.Of(none), Leads: false, none);
        }));
        var managed = servers.Where(each => each.Container.Runs(Server?.Companions.ManagersWithWitness ?? []));
        return Grouping.WithAssistants(
            Grouping.WithReplicas([.. candidates]), each => managed.Any(server => server.Node.Id == each.Node.Id));
    }

    /// <summary>Asks the server behind a port of a proxy for its role, on a new connection each time.</summary>
    /// <param name="address">A virtual address that the container uses, or null to ask the container itself.</param>
    /// <param name="samples">The number of answers, unless one is not <paramref name="expected"/> before that.</param>
    /// <returns>The last answer.</returns>
    public async Task<ServerDescription> SampleAsync(
        NamedContainer proxy, int port, string? address, FoundLogin? login, int samples,
        Func<ServerDescription, bool> expected, CancellationToken cancel)
    {
        await using var tunnel = proxy.Door.TunnelTo(new FoundNode(proxy.Id, proxy.Name, port, address), clientAddress);
        await tunnel.PrepareAsync();

        // The port may lead to a web server, which would log a password as a bad request.
        if (Server!.SendsPasswordFirst)
        {
            var nobody = new FoundLogin(null, null, proxy.ShortName);
            var greeting = await tunnel.DescribeAsync(LoggedIn(system, nobody), Detail.Role, cancel);
            if (greeting.Silence is { Gap: Gap.Unreachable })
            {
                return greeting;
            }
        }

        ServerDescription behind;
        do
        {
            behind = await tunnel.DescribeAsync(LoggedIn(system, login), Detail.Role, cancel);
        }
        while (--samples > 0 && expected(behind));
        return behind;
    }

    private static bool NeedsOtherLogin(ServerDescription server) =>
        server.Refusal is not null || server.Process.Why is { Gap: not (Gap.Unreachable or Gap.Starting) };

    private static IReadOnlyList<FoundLogin> Hidden(IReadOnlyList<FoundLogin> logins)
    {
        Redactor.Learn(logins.Select(login => login.Password).OfType<string>());
        return logins;
    }

    private async Task<IReadOnlyList<FoundLogin>> LoginsOfAsync(NamedContainer container) =>
        Server is null ? [] : Hidden([.. container.Logins, .. await ContainerLogins.ReadAsync(container, Server)]);

    private async Task<Candidate> AskAsync(
        NamedContainer container, FoundNode node, INodeTunnel tunnel, CancellationToken cancel)
    {
        var asking = LoggedIn(system, node.Login);
        var server = await tunnel.DescribeAsync(asking, Detail.Full, cancel);
        node = node with { IsArbiter = server.Role.Is(NodeRole.Arbiter), Delay = server.Delay };
        if ((container.HasTemporaryTmpfs || container.Pod is not null) && Server is not null)
        {
            node = node with { DataDirectory = server.DataDirectory.Value ?? container.ConfiguredDirectory(Server) };
        }

        var variables = (Server?.SourceVariables ?? []).Select(container.Variable).OfType<string>();
        var source = server.Cluster.IsKnown ? null : server.Source.Value ?? variables.FirstOrDefault();
        var hidesSource = server is { Cluster.IsKnown: false, Source.Why.Gap: Gap.Denied };
        source ??= hidesSource && server.Role.Is(NodeRole.Replica) ? container.Upstream : null;
        var failure = server.Pending is { } pending ? new Unknown(Gap.Starting, pending) : server.Silence;
        var candidate = new Candidate(node, server, server.Role.Is(NodeRole.Primary), Shown(failure))
        {
            SourceId = source is not null && names.Called(source) is [var only] ? only.Id : null,
        };
        if (server.Silence is { Gap: Gap.Unreachable } && await tunnel.TlsMismatchAsync(asking, cancel) is { } mismatch)
        {
            return candidate with { Failure = new Unknown(Gap.LoginRefused, mismatch), HasTlsMismatch = true };
        }

        var hasOwnProbes = Server is null || system.Source.Path is not null;
        return hasOwnProbes ? await ProbeAsync(candidate, asking, tunnel.Address, cancel) : candidate;

        Unknown? Shown(Unknown? why) => why is null ? null : why with { Words = asking.Redact(why.Words) };
    }

    /// <summary>Lets the probes of a user's description decide whether the node is ready and leads.</summary>
    private async Task<Candidate> ProbeAsync(
        Candidate candidate, SystemDescription asking, string address, CancellationToken cancel)
    {
        var probe = asking.CreateProbe(NodePlace.Of([address]));
        using var connections = probe as IDisposable;
        if (!await time.WithinAsync(Timeout, token => probe.IsServingAsync(address, token), cancel))
        {
            var failure = probe.FailureAt(address) ?? ProbeFailure.Late;
            var gap = failure.IsDenied ? Gap.LoginRefused : Gap.Unreachable;
            return candidate with { Leads = false, Failure = new Unknown(gap, failure.Why) };
        }

        var status = await NodeStatus.AskAsync(probe, address, Timeout, time, cancel);
        return candidate with { Leads = status is { IsLeader: true }, Failure = null };
    }
}
