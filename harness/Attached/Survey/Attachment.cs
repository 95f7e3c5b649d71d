using System.Globalization;
using Testbed.Client;
using Testbed.Clients.Connections;
using Testbed.Harness.Clusters;
using Testbed.Harness.Machine.Timing;
using Testbed.Harness.Options;
using Testbed.Harness.Options.Parts;
using Testbed.Harness.Stores;
using Testbed.Operations;
using Testbed.Results;

namespace Testbed.Harness.Attached.Survey;

/// <summary>
/// Discovers the configuration of running built-in nodes. The nodes are authoritative; the user's options are only
/// checked against their reports.
/// </summary>
internal static class Attachment
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Returns the strategy, code, durability and build that the nodes report, and the addresses
    /// in node order. Throws <see cref="AttachException"/> if a node does not respond, and <see cref="UsageException"/>
    /// if the nodes contradict each other or the user's options. Both messages are one line.
    /// </summary>
    public static async Task<StoreFacts> FindAsync(
        StoreSetup setup, BuiltInNode builtIn, string? certificates, TimeProvider time, CancellationToken cancel)
    {
        using var probe = new GrpcNodeProbe(certificates);
        var store = await FindAsync(setup, certificates, probe, AnswerTimeout, time, cancel);
        var mismatch = await builtIn.WireMismatchAsync(probe, store.AttachTo, any: true, cancel);
        return mismatch is null ? store : throw new AttachException(mismatch);
    }

    /// <summary>Asks the nodes with the given probe, which tests can replace.</summary>
    internal static async Task<StoreFacts> FindAsync(
        StoreSetup setup, string? certificates, INodeProbe probe, TimeSpan timeout, TimeProvider time,
        CancellationToken cancel)
    {
        var statuses = await Task.WhenAll(setup.AttachTo.Select(
            a => AskAsync(a, probe, certificates, timeout, time, cancel)));
        var strategy = Agreed(setup.AttachTo, statuses, "strategy");
        var durability = Agreed(setup.AttachTo, statuses, "durability");
        var build = Agreed(setup.AttachTo, statuses, "build");
        var founders = Number(Agreed(setup.AttachTo, statuses, "founders"));
        var elements = Number(Agreed(setup.AttachTo, statuses, "data_elements"));
        MatchCount(setup.AttachTo, strategy, founders);
        Match("--system", setup.IsSystemGiven ? setup.System.Name : null, strategy);
        Match("--durability", setup.Level?.Word(), durability);
        var system = KnownSystems.Of(strategy);
        var isCoded = system.Facts.Redundancy == Redundancy.ErasureCoding;
        UsageException.ThrowIf(setup.IsCodeGiven && !isCoded,
            $"--code applies only to ecc clusters, but this cluster runs {strategy}", Flags.Code);
        UsageException.ThrowIf(setup.IsCodeGiven && setup.DataElements != elements,
            $"--code: k = {setup.DataElements} does not match the cluster, which reports {elements}; "
            + "omit the option", Flags.Code);
        return new StoreFacts(setup)
        {
            System = system,
            Nodes = setup.AttachTo.Count,
            Founders = founders,
            DataElements = isCoded ? elements : setup.DataElements,
            Settings = Agreed(system, setup.Settings, system.SettingsIn(statuses[0])),
            Level = DurabilityWords.Parse(durability),
            NodeBuild = build,
            AttachTo = InNodeOrder(setup.AttachTo, statuses),
        };
    }

    private static async Task<NodeStatus> AskAsync(
        string address, INodeProbe probe, string? certificates, TimeSpan timeout, TimeProvider time,
        CancellationToken cancel)
    {
        using var limit = new TimeLimit(timeout, time, cancel);
        try
        {
            return (await time.PollAsync(Poll, TimeSpan.MaxValue, limit.Token)
                .UntilAsync(() => AskOnceAsync(address, probe, time, limit.Token), status => status is not null))!;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new AttachException(
                await ClusterCertificate.RefusalAsync(address, certificates, cancel)
                ?? string.Create(CultureInfo.InvariantCulture,
                $"no testbed node answers at {address} within {timeout.TotalSeconds} s; is the cluster up?"));
        }
    }

    private static async Task<NodeStatus?> AskOnceAsync(
        string address, INodeProbe probe, TimeProvider time, CancellationToken cancel)
    {
        using var limit = new TimeLimit(AskTimeout, time, cancel);
        try
        {
            return await probe.StatusAsync(address, limit.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>
    /// Merges the user's store-specific settings over those that the nodes report. Throws <see cref="UsageException"/>
    /// if the cluster lacks an option or has a different value for it.
    /// </summary>
    private static SystemSettings Agreed(
        SystemDescription system, SystemSettings typed, SystemSettings said)
    {
        foreach (var option in KnownSystems.Options)
        {
            if (option.OnAttach == AttachRule.MustAgree && said[option] is { } actual)
            {
                Match(option.Name, typed.Said(option), actual);
            }
            else if (!system.Options.Contains(option) && typed[option] != option.Default)
            {
                throw new UsageException($"{option.Name} applies only to {KnownSystems.OwnerOf(option).Cluster}, "
                    + $"but this cluster runs {system.Name}");
            }
        }

        return said.With(typed);
    }

    private static string Agreed(IReadOnlyList<string> addresses,
        IReadOnlyList<NodeStatus> statuses, string name)
    {
        var first = statuses[0].Text(name);
        for (var i = 1; i < statuses.Count; i++)
        {
            var other = statuses[i].Text(name);
            if (other != first)
            {
                throw new UsageException($"--nodes: the nodes belong to different clusters: {addresses[0]} reports {name} {first}, "
                    + $"but {addresses[i]} reports {other}");
            }
        }

        return first.Length > 0
            ? first
            : throw new UsageException(
                $"--nodes: {addresses[0]} does not report its {name}; does it run this version of Testbed?");
    }

    /// <summary>
    /// Throws <see cref="UsageException"/> unless there is an address for every initial member of the cluster. Extra
    /// addresses are allowed for stores that can add members: not every node knows the current member count, and
    /// clients discover members that were not listed.
    /// </summary>
    internal static void MatchCount(IReadOnlyList<string> addresses, string strategy, long? founders)
    {
        var grows = KnownSystems.Of(strategy).BuiltIn is { ChangesMembers: true };
        if (founders is not { } min || addresses.Count < min
            || addresses.Count > (grows ? MemberChanges.MaxNodes : min))
        {
            throw new UsageException(string.Create(CultureInfo.InvariantCulture,
                $"--nodes: the cluster has {(grows ? "at least " : "")}{founders} nodes, ")
                + string.Create(CultureInfo.InvariantCulture, $"{addresses.Count} addresses were given"));
        }
    }

    /// <summary>Throws <see cref="UsageException"/> if the user gave a value that differs from the cluster's.</summary>
    internal static void Match(string option, string? typed, string actual)
    {
        if (typed is not null && typed != actual)
        {
            throw new UsageException($"{option} {typed}: the cluster says {actual}; leave the option out",
                Flags.Find(option) is { } flag ? [flag] : []);
        }
    }

    private static int Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;

    /// <summary>
    /// Sorts the addresses by node index. A node rejects requests that are addressed to a different index.
    /// </summary>
    private static string[] InNodeOrder(
        IReadOnlyList<string> addresses, IReadOnlyList<NodeStatus> statuses)
    {
        var ordered = new string?[addresses.Count];
        for (var i = 0; i < addresses.Count; i++)
        {
            var name = statuses[i].Text("node");
            var place = Number(name.TrimStart('n'));
            if (place < 0 || place >= ordered.Length)
            {
                throw new UsageException($"--nodes: {addresses[i]} reports an unexpected node name '{name}'");
            }

            if (ordered[place] is { } other)
            {
                throw new UsageException($"--nodes: {other} and {addresses[i]} are the same node, {name}");
            }

            ordered[place] = addresses[i];
        }

        return [.. ordered.OfType<string>()];
    }
}
