using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Evaluation;
using Testbed.Harness.Machine.Timing;

namespace Testbed.Harness.Stores.External;

/// <summary>
/// Asks which servers take the writes at the client's addresses, each of which may be a proxy. Every question uses new
/// connections, because a proxy may leave old ones on the former primary.
/// </summary>
internal sealed class PrimaryProbe(SystemDescription system, SystemFile file, IReadOnlyList<string> addresses)
{
    /// <summary>A balancer may take turns among several writable servers, none of which is a successor.</summary>
    private const int FormerSamples = 8;

    private readonly TimeSpan _timeout = TimeSpan.FromSeconds(2) + ConnectionPolicy.LoginTravel(system.RoundTrip);
    private IReadOnlyList<WritingServer> _former = [];
    private long _rememberedAt;

    /// <summary>The names of the servers that <see cref="RememberAsync"/> found.</summary>
    public string FormerNames => string.Join(" and ", _former.Select(server => server.Name).Distinct());

    /// <summary>True if a successor started only after its trigger, and so may be the old primary.</summary>
    public bool SawNewProcess { get; private set; }

    /// <summary>Returns true if <see cref="RememberAsync"/> found the server with this identity.</summary>
    public bool WasWriting(string identity) => _former.Any(server => server.Process == identity);

    /// <summary>Returns null if the store's servers do not name their primaries.</summary>
    public static PrimaryProbe? Of(SystemDescription system, IReadOnlyList<string> addresses) =>
        system.File is { Client.Kind.Server.NamesPrimaries: true } file ? new(system, file, addresses) : null;

    /// <summary>Notes the servers that take the writes now. Returns false if none says so.</summary>
    public async Task<bool> RememberAsync(CancellationToken cancel)
    {
        var seen = await AskAsync(cancel);
        for (var sample = 1; sample < FormerSamples && seen.Count > 0; sample++)
        {
            seen.AddRange(await AskAsync(cancel));
        }

        _former = seen;
        _rememberedAt = file.Time.GetTimestamp();
        return _former.Count > 0;
    }

    /// <summary>Returns a server that takes writes and did not before, or null if there is none.</summary>
    public async Task<WritingServer?> SuccessorAsync(CancellationToken cancel)
    {
        var servers = await AskAsync(cancel);
        var age = file.Time.GetElapsedTime(_rememberedAt);
        foreach (var server in servers)
        {
            var evidence = _former.Select(former => server.After(former, age)).DefaultIfEmpty(Succession.None).Min();
            if (evidence == Succession.None)
            {
                continue;
            }

            // A cloud's standby may start only now, but so does a replaced Pod that keeps its role.
            SawNewProcess |= evidence == Succession.Possible;
            var isNamesake = server.Timeline is not null && _former.Any(former => former.Name == server.Name);
            var timeline = isNamesake ? FormattableString.Invariant($" on timeline {server.Timeline}") : "";
            return server with { Name = server.Name + timeline };
        }

        return null;
    }

    /// <summary>Returns the number of replicas that follow a primary, or null if no primary reports it.</summary>
    public async Task<int?> CountReplicasAsync(CancellationToken cancel)
    {
        var surveys = await Task.WhenAll(addresses.Select(address =>
            file.Time.WithinAsync(_timeout, token => SurveyAsync(address, token), cancel)));
        return surveys.Max(survey => survey?.Following);
    }

    private async Task<NodeSurvey?> SurveyAsync(string address, CancellationToken cancel)
    {
        try
        {
            using var driver = file.Values(NodePlace.Of([address])).OpenQueries();
            return await driver.SurveyAsync(cancel).WaitAsync(cancel);
        }
        catch (Exception e) when (e is not OutOfMemoryException && !cancel.IsCancellationRequested)
        {
            // The server is down or starting, and each driver has its own exceptions for that.
            return null;
        }
    }

    private async Task<List<WritingServer>> AskAsync(CancellationToken cancel)
    {
        var servers = await Task.WhenAll(
            addresses.Select(address => system.DescribeServerAsync(address, Detail.Role, cancel, _timeout)));
        return [.. servers.SelectMany(server => server.Primaries)
            .Select(primary => primary with { Name = TableLayout.Printable(system.Redact(primary.Name)) })];
    }
}
