using Testbed.Clients;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using Testbed.Harness.Stores.Redaction;

namespace Testbed.Harness.Attached.Containers;

/// <summary>Asks the servers of one kind in the user's containers who they are. It only reads.</summary>
/// <param name="clientAddress">An address of the client, or null if it has none yet.</param>
internal sealed class ServerInquiry(
    SystemDescription system, ContainerNames names, string? clientAddress, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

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
        var logins = new Lazy<Task<List<FoundLogin>[]>>(
            () => Task.WhenAll(servers.Select(each => LoginsOfAsync(each.Container))));
        var candidates = await Task.WhenAll(servers.Select(async (server, index) =>
        {
            await using var tunnel = server.Container.Door.TunnelTo(server.Node, clientAddress);
            await tunnel.PrepareAsync();
            var best = triesClient ? await AskAsync(server.Container, server.Node, tunnel.Address, cancel) : null;
            if (best is { Identity.Self: not null })
            {
                return best;
            }

            var all = await logins.Value;
            var ordered = all[index].Concat(all.SelectMany(each => each)).Where(admits);
            foreach (var login in ordered.DistinctBy(each => (each.User, each.Password, each.Database)))
            {
                var next = await AskAsync(server.Container, server.Node with { Login = login }, tunnel.Address, cancel);
                if (next.Identity.Self is not null)
                {
                    return next;
                }

                best = best is null || (best.Failure is not null && next.Failure is null) ? next : best;
            }

            return best ?? Silent(server.Node, "its container has no login of that user");
        }));
        return Membership.WithReplicas([.. candidates]);
    }

    /// <summary>Returns the identity of the server behind a port of a proxy, or null if none responds.</summary>
    public async Task<string?> ServerBehindAsync(
        NamedContainer proxy, int port, FoundLogin? login, CancellationToken cancel)
    {
        await using var tunnel = proxy.Door.TunnelTo(new FoundNode(proxy.Id, proxy.Name, port, null), clientAddress);
        await tunnel.PrepareAsync();

        // The port may lead to a web server, which would log a password as a bad request.
        if (Server!.Greeting is { } greeting
            && await ServerIdentity.ReadAsync(system, tunnel.Address, greeting, cancel) is null)
        {
            return null;
        }

        return await ServerIdentity.ReadAsync(LoggedIn(system, login), tunnel.Address, Server.Self, cancel);
    }

    private async Task<List<FoundLogin>> LoginsOfAsync(NamedContainer container)
    {
        var logins = Server is null ? [] : await ContainerLogins.ReadAsync(container, Server);
        PasswordFilter.Learn(logins.Select(login => login.Password).OfType<string>()
            .Select(password => KeyValuePair.Create(password, $"{{{Passwords.Placeholder}}}")));
        return logins;
    }

    private async Task<Candidate> AskAsync(
        NamedContainer container, FoundNode node, string address, CancellationToken cancel)
    {
        var asking = LoggedIn(system, node.Login);
        var probe = asking.CreateProbe(NodePlace.Of([address]));
        using var connections = probe as IDisposable;
        if (!await time.WithinAsync(Timeout, token => probe.IsServingAsync(address, token), cancel))
        {
            return Silent(node, (probe.FailureAt(address) ?? ProbeFailure.Late).Why);
        }

        var identity = await ServerIdentity.AskAsync(asking, address, cancel);
        var status = await NodeStatus.AskAsync(probe, address, Timeout, time, cancel);
        var arbiter = await ServerIdentity.ReadAsync(asking, address, Server?.Arbiter, cancel);
        node = node with { IsArbiter = arbiter is not null };
        if (container.HasTemporaryTmpfs && Server is not null)
        {
            var directory = await ServerIdentity.ReadAsync(asking, address, Server.DataDirectory, cancel);
            node = node with { DataDirectory = directory ?? container.ConfiguredDirectory(Server) };
        }

        var source = identity.Group is not null || Server?.Source is null ? null
            : await ServerIdentity.ReadAsync(asking, address, Server.Source, cancel)
                ?? Server.SourceVariables.Select(container.Variable).OfType<string>().FirstOrDefault();
        return new Candidate(node, identity, status is { IsLeader: true })
        {
            SourceId = source is not null && names.Called(source) is [var only] ? only.Id : null,
            AcceptsWrites = source is not null && await AcceptsWritesAsync((ExternalProbe)probe, address, cancel),
        };
    }

    private async Task<bool> AcceptsWritesAsync(ExternalProbe probe, string address, CancellationToken cancel)
    {
        try
        {
            var survey = await time.WithinAsync(Timeout, token => probe.SurveyAsync(address, token), cancel);
            return survey is not { WriteGroup: null };
        }
        catch (Exception e) when (e is not OutOfMemoryException && !cancel.IsCancellationRequested)
        {
            // In doubt, the load stays away from the replica.
            return true;
        }
    }

    private static Candidate Silent(FoundNode node, string why) =>
        new(node, new ServerIdentity(null, null), Leads: false, why);
}
