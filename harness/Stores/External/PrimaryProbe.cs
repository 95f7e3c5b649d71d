using System.Globalization;
using System.Text.RegularExpressions;
using Testbed.Clients;
using Testbed.Clients.Connections;
using Testbed.Harness.Machine.Timing;
using Testbed.Reports;

namespace Testbed.Harness.Stores.External;

/// <summary>A server that accepts writes. See <see cref="KnownServer.Writer"/> for the parts.</summary>
internal sealed record WritingServer(string Name, string Id, string Process, double? UptimeSeconds)
{
    /// <summary>Returns true if the process was certainly running that long ago. Redis rounds its uptime.</summary>
    public bool IsOlderThan(TimeSpan age) => UptimeSeconds > age.TotalSeconds + 1;

    /// <summary>A new process at the same place is the old primary after a restart, unless it ran before.</summary>
    public bool Succeeds(WritingServer former, TimeSpan age) =>
        Id != former.Id || (Process != former.Process && IsOlderThan(age));
}

/// <summary>
/// Asks which servers take the writes at the client's addresses, each of which may be a proxy. Every question uses new
/// connections, because a proxy may leave old ones on the former primary.
/// </summary>
internal sealed class PrimaryProbe(SystemDescription system, IReadOnlyList<string> addresses)
{
    /// <summary>A balancer may take turns among several writable servers, none of which is a successor.</summary>
    private const int FormerSamples = 8;

    private readonly SystemFile _file = system.File!;
    private readonly TimeSpan _timeout = TimeSpan.FromSeconds(2) + ConnectionPolicy.LoginTravel(system.RoundTrip);
    private IReadOnlyList<ServerRequest> _requests = RequestsOf(system);
    private IReadOnlyList<WritingServer> _former = [];
    private long _rememberedAt;

    /// <summary>The names of the servers that <see cref="RememberAsync"/> found.</summary>
    public string FormerNames => string.Join(" and ", _former.Select(server => server.Name).Distinct());

    /// <summary>True if a successor started only after its trigger, and so may be the old primary.</summary>
    public bool SawNewProcess { get; private set; }

    public static bool Supports(SystemDescription system) => RequestsOf(system).Count > 0;

    /// <summary>Notes the servers that take the writes now. Returns false if none says so.</summary>
    public async Task<bool> RememberAsync(CancellationToken cancel)
    {
        foreach (var request in _requests)
        {
            var seen = await AskAsync(request, cancel);
            for (var sample = 1; sample < FormerSamples && seen.Count > 0; sample++)
            {
                seen.AddRange(await AskAsync(request, cancel));
            }

            _former = seen;
            _rememberedAt = _file.Time.GetTimestamp();
            if (_former.Count > 0)
            {
                // Two requests may spell the same server differently.
                _requests = [request];
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the name of a server that takes writes and did not before, or null if there is none.</summary>
    public async Task<string?> SuccessorAsync(CancellationToken cancel)
    {
        var servers = await AskAsync(_requests[0], cancel);
        var age = _file.Time.GetElapsedTime(_rememberedAt);
        var successor = servers.Find(server => _former.All(former => server.Succeeds(former, age)));

        // A cloud's standby may start only now, but so does a replaced Pod that keeps its role.
        SawNewProcess |= successor is { UptimeSeconds: not null } && !successor.IsOlderThan(age);
        return successor?.Name;
    }

    /// <summary>Returns the number of replicas that follow a primary, or null if no primary reports it.</summary>
    public async Task<int?> CountReplicasAsync(CancellationToken cancel)
    {
        var surveys = await Task.WhenAll(addresses.Select(address =>
            _file.Time.WithinAsync(_timeout, token => SurveyAsync(address, token), cancel)));
        return surveys.Max(survey => survey?.Following);
    }

    private static IReadOnlyList<ServerRequest> RequestsOf(SystemDescription system) =>
        system.File?.Client.Kind.Server?.Writer ?? [];

    private async Task<NodeSurvey?> SurveyAsync(string address, CancellationToken cancel)
    {
        try
        {
            using var driver = _file.Values(NodePlace.Of([address])).OpenQueries();
            return await driver.SurveyAsync(cancel).WaitAsync(cancel);
        }
        catch (Exception e) when (e is not OutOfMemoryException && !cancel.IsCancellationRequested)
        {
            // The server is down or starting, and each driver has its own exceptions for that.
            return null;
        }
    }

    private async Task<List<WritingServer>> AskAsync(ServerRequest request, CancellationToken cancel)
    {
        var probe = Probe.Of<Probe>(request);
        using var transport = new ProbeTransport(_file.Security());
        var results = await Task.WhenAll(addresses.Select(address => _file.Time.WithinAsync(
            _timeout, token => probe.AskAsync(transport, _file.Values(NodePlace.Of([address])), token), cancel)));
        return [.. results.Where(result => result is { IsYes: true })
            .SelectMany(result => probe.Matches.Matches(result!.Text!)).Select(ServerOf)];
    }

    private WritingServer ServerOf(Match match)
    {
        var name = string.Join(':', match.Groups["name"].Captures.Select(part => part.Value.Trim()));
        var hasUptime = double.TryParse(match.Groups["uptime"].Value, CultureInfo.InvariantCulture, out var uptime);
        return new WritingServer(
            TableLayout.Printable(system.Redact(name)), match.Groups["id"].Value, match.Groups["process"].Value,
            hasUptime ? uptime : null);
    }
}
